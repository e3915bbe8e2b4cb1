import assert from "node:assert/strict";
import { served } from "../9p/client/testing/served.ts";
import { formatAddress, Principals } from "../9p/mod.ts";
import { host } from "../servers/host/mod.ts";

const MAIN = new URL("./main.ts", import.meta.url).pathname;

function run(program: string, args: readonly string[], cwd?: string): string {
  const { code, stdout, stderr } = new Deno.Command(program, { args: [...args], cwd }).outputSync();
  assert.equal(code, 0, new TextDecoder().decode(stderr));
  // A character for each byte.
  return [...stdout].map((byte) => String.fromCharCode(byte)).join("");
}

Deno.test("files whose names are not UTF-8 are listed, brought out with their names, brought in and removed", async () => {
  const folder = await Deno.makeTempDir({ prefix: "lux9-names-" });
  using server = host(folder, { principals: new Principals() });
  await using node = await served(server);
  const lux9 = async (command: string, ...args: string[]) => {
    const addr = ["--addr", formatAddress(node.address)];
    const child = new Deno.Command(Deno.execPath(), {
      args: ["run", "--quiet", "-A", "--no-check", "--cached-only", MAIN, command, ...addr, ...args],
    });
    const { code, stdout, stderr } = await child.output();
    assert.equal(code, 0, `${command}: ${new TextDecoder().decode(stderr)}`);
    return new TextDecoder().decode(stdout);
  };
  try {
    run("bash", ["-c", `mkdir d && printf x > $'d/gr\\366\\337e.txt'`], folder);
    assert.equal(await lux9("ls", "/d"), "gr\\xf6\\xdfe.txt\n");
    await lux9("get", "-r", "/d", `${folder}/out`);
    await lux9("put", "-r", `${folder}/out`, "/in");
    await lux9("rm", "-r", "/d");
    assert.equal(
      run("sh", ["-c", "find . -type f | sort"], folder),
      "./in/gr\xf6\xdfe.txt\n./out/gr\xf6\xdfe.txt\n",
    );
  } finally {
    await Deno.remove(folder, { recursive: true });
  }
});
