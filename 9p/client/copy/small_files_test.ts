import assert from "node:assert/strict";
import { Errno, errnoOf, NineError } from "../../../os/mod.ts";
import { mem } from "../../../servers/mem/mod.ts";
import { assertBytes } from "../../../tests/support/assert_bytes.ts";
import type { FileServer } from "../../server/file_server.ts";
import { served } from "../testing/served.ts";
import { Tree } from "../tree.ts";
import { folders } from "./testing/folders.ts";
import { type CopyOptions, copyTree } from "./copy.ts";
import { remoteSide } from "./remote_side.ts";

type Server = FileServer<object>;

/** Around what an msize of 8 KiB carries, and around the buffer for small files. */
const SIZES = [0, 1, 8167, 8168, 8169, 32_767, 32_768, 100_000];
const bytesOf = (size: number) => Uint8Array.from({ length: size }, (_, i) => i * 7 + size);

/** Copies /in with the files a, b and c to /out, on a server in which some operations are replaced. */
async function copied(replace: (inner: Server) => Partial<Server>, options: CopyOptions = {}) {
  const inner = mem() as Server;
  const server = { ...inner };
  await using node = await served(server);
  await using tree = await Tree.dial(node.address);
  await tree.mkdir("/in");
  for (const name of ["a", "b", "c"]) await tree.writeFile(`/in/${name}`, `text of ${name}`);
  Object.assign(server, replace(inner));
  const side = remoteSide(tree);
  const failures: string[] = [];
  const onError = (path: string, thrown: unknown) => void failures.push(`${path} ${errnoOf(thrown)}`);
  const { files } = await copyTree({ side, path: "/in" }, { side, path: "/out" }, { ...options, onError });
  assert.equal(tree.client.fids.inUse, 1);
  Object.assign(server, inner);
  const text = new TextDecoder().decode(await tree.readFile("/out/b").catch(() => undefined));
  return { files, failures, text };
}

Deno.test("files of every size go to a server and back whole, with modes and times", async () => {
  await using machine = await folders();
  await using node = await served(mem());
  await using tree = await Tree.dial(node.address, { msize: 8192 });
  for (const size of SIZES) {
    await Deno.writeFile(`${machine.folder}/sub/${size}`, bytesOf(size), { mode: 0o440 });
    await Deno.utime(`${machine.folder}/sub/${size}`, 1, size);
  }
  const there = { side: remoteSide(tree), path: "/there" };
  const sum = SIZES.reduce((sum, size) => sum + size);
  assert.equal((await copyTree(machine.at("/top/sub"), there)).bytes, sum);
  assert.equal((await copyTree(there, machine.at("/top/back"))).bytes, sum);
  for (const size of SIZES) {
    const path = `${machine.folder}/back/${size}`;
    const { mode, mtime } = await Deno.stat(path);
    assert.deepEqual([mode! & 0o777, mtime!.getTime()], [0o440, size * 1000]);
    assertBytes(await Deno.readFile(path), bytesOf(size));
  }
});

Deno.test("a small file is walked to once, by its name alone", async () => {
  const walked: string[] = [];
  await copied((inner) => ({ walk: (dir, name, call) => (walked.push(name), inner.walk(dir, name, call)) }));
  assert.deepEqual(walked.slice(walked.indexOf("a")).filter((name) => name !== "out"), ["a", "b", "c"]);
});

Deno.test("a small file is copied to its end where it has grown, or comes in short pieces", async () => {
  const whole = { files: 3, failures: [], text: "text of b" };
  const grown = await copied((inner) => ({
    getattr: async (node, handle, call) => ({ ...await inner.getattr(node, handle, call), size: 4 }),
  }));
  assert.deepEqual(grown, whole);
  const inPieces = await copied((inner) => ({
    read: (node, handle, offset, into, call) => inner.read!(node, handle, offset, into.subarray(0, 2), call),
    write: (node, handle, offset, data, call) =>
      inner.write!(node, handle, offset, data.subarray(0, 2), call),
  }));
  assert.deepEqual(inPieces, whole);
});

Deno.test("a small file that cannot be read, made, written or closed is a failure, and the others go on", async () => {
  for (const operation of ["read", "create", "write", "setattr", "close"] as const) {
    const { files, failures } = await copied((inner) => ({
      [operation](node: object, ...rest: unknown[]) {
        const isRead = inner.name(inner.parent(node)) === "in";
        if ((inner.name(node) === "b" || rest[0] === "b") && isRead === (operation === "read")) {
          throw new NineError("ENOSPC", "It is refused");
        }
        return (inner[operation] as ((...args: unknown[]) => unknown) | undefined)?.(node, ...rest);
      },
    }));
    assert.deepEqual([files, failures], [2, [`/in/b ${Errno.ENOSPC}`]], operation);
  }
});

Deno.test("a name that somebody takes in the new directory meanwhile is treated as any that is there", async () => {
  const taking = (inner: Server): Partial<Server> => ({
    async create(dir, name, what, flags, call) {
      const made = await inner.create!(dir, name, what, flags, call);
      if (name !== "a") return made;
      const { node, handle } = await inner.create!(dir, "b", what, flags, call);
      await inner.write!(node, handle, 0, new TextEncoder().encode("of somebody else"), call);
      return made;
    },
  });
  assert.equal((await copied(taking, { concurrency: 1 })).text, "text of b");
  assert.equal((await copied(taking, { concurrency: 1, skipsExisting: true })).text, "of somebody else");
});
