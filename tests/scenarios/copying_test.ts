/** The commands that copy and move, between the tree and the machine whose folders it shows. */
// The quick tier's round trip through a node and its commands.
import assert from "node:assert/strict";
import { rootCommand } from "../../cli/dispatch.ts";
import { serveHere } from "../support/in_process.ts";
import { LAUNCHER } from "../../os/mod.ts";

async function command(...args: string[]): Promise<void> {
  const program = await rootCommand(({ name }) => name === args[0]);
  await program.parseAsync(args, { from: "user" });
}

Deno.test("cp, mv, get and put lose no file to itself, and keep what cp and mv keep", async () => {
  const folder = await Deno.makeTempDir({ prefix: "lux9-copying-" });
  const text = (name: string) => Deno.readTextFileSync(`${folder}/${name}`);
  const mode = (name: string) => Deno.lstatSync(`${folder}/${name}`).mode! & 0o7777;
  await Deno.mkdir(`${folder}/sub`);
  await Deno.writeTextFile(`${folder}/sub/file`, "kept");
  await Deno.symlink("sub/file", `${folder}/link`);
  const mounts = [
    `{ at: /top, host: ${folder} }`,
    `{ at: /sub, host: ${folder}/sub }`,
    "{ at: /notes, volume: notes }",
  ];
  const umask = Deno.umask(0o027);
  try {
    await using node = await serveHere({ config: `mounts: [${mounts}]\n` });
    const addr = "--addr";
    const socket = node.socket;
    const sh = (line: string) =>
      new Deno.Command("sh", { args: ["-c", `${LAUNCHER} ${line}`], cwd: folder }).output();
    for (
      const args of [
        ...["cp", "mv"].flatMap((name) => [
          [name, "/top/sub/file", "/sub/file"],
          [name, "/sub/file", "/top/sub"],
          [name, "/sub/file", "/sub/file"],
        ]),
        ["cp", "/top/link", "/sub/file"],
        ["get", "/sub/file", `${folder}/sub`],
        ["get", "/top/link", `${folder}/sub/file`],
        ["put", `${folder}/link`, "/sub/file"],
        ["put", `${folder}/sub/file`, "/top/sub"],
        ["mv", "/top/sub", "/sub/inner"],
      ]
    ) {
      await assert.rejects(command(args[0], addr, socket, ...args.slice(1)), args.join(" "));
      assert.equal(text("sub/file"), "kept", args.join(" "));
    }
    const itself = [
      `put ${addr} '${socket}' - /sub/file <sub/file`,
      `cat ${addr} '${socket}' /sub/file >>sub/file`,
    ];
    for (const line of itself) assert.equal((await sh(line)).code, 1, line);
    assert.equal(text("sub/file"), "kept");

    await sh(`put ${addr} '${socket}' - /top/piped </dev/null`);
    await command("mkdir", addr, socket, "/top/made");
    await command("put", addr, socket, `${folder}/link`, "/top/new");
    assert.deepEqual([mode("piped"), mode("made"), mode("new"), text("new")], [0o640, 0o750, 0o640, "kept"]);
  } finally {
    Deno.umask(umask);
    await Deno.remove(folder, { recursive: true });
  }
});
