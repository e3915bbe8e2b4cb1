/** The texts that a session of 9P2000 gets. Go and APE on Plan 9 look for these phrases in exactly this case. */
import assert from "node:assert/strict";
import { served } from "../../9p/client/testing/served.ts";
import { Client, dial, type ErrnoName, type FileServer, NineError, O, reasonOf, Tree } from "../../9p/mod.ts";
import { mem } from "../../servers/mem/mod.ts";
import { LINUX_PHRASES } from "./phrases.ts";

const SOUGHT: readonly [ErrnoName, RegExp][] = [
  ["ENOENT", /file does not exist/],
  ["EACCES", /permission denied/],
  ["ENOTDIR", /not a directory/],
  ["EIO", /i\/o error/],
  ["EPERM", /permission denied/],
  ["EEXIST", /create -- file exists/],
  ["EISDIR", /file is a directory/],
  ["ENOTEMPTY", /directory not empty/],
  ["EBUSY", /open\/create -- file is locked.*exclusive lock/],
  ["EROFS", /file system read only/],
  ["ENOSPC", /file system full/],
  ["EOPNOTSUPP", /operation not supported/],
];

/** The text that such a client gets when an open fails with `code`. */
async function textFor(code: ErrnoName, msize: number, firstFid: 0 | 1): Promise<string> {
  const open = (): Promise<never> => Promise.reject(new NineError(code, "A reason for the log"));
  await using server = await served({ ...mem() as FileServer, open });
  await using client = await Client.start(await dial(server.address), { dialects: ["9P2000"], msize });
  if (firstFid === 1) client.fids.take();
  const { root } = await Tree.attach(client);
  return await root.open(O.RDONLY).then(() => "opened", reasonOf);
}

Deno.test("the kernels of Plan 9, 9legacy and 9front get the phrases that their programs look for", async () => {
  for (const msize of [8216, 16_408, 32_792]) {
    for (const [code, sought] of SOUGHT) assert.match(await textFor(code, msize, 1), sought);
  }
});

Deno.test("Linux with Plan 9's msize, and 9pfuse, get the common texts", async () => {
  for (const [code] of SOUGHT) {
    const text = await textFor(code, 8216, 0);
    assert.equal(LINUX_PHRASES[text], code === "ENOTEMPTY" ? "EEXIST" : code);
    assert.equal(await textFor(code, 8192, 1), text);
  }
  assert.equal(await textFor("ENOENT", 8216, 0), "file does not exist");
});
