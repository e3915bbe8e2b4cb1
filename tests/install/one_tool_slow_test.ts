/** A real first start with each tool alone. It downloads from the registries. */
import assert from "node:assert/strict";
import { pinned } from "../../cli/pins.ts";
import { interopTest } from "../interop/interop_test_case.ts";
import { inFolder } from "../support/lux9_command.ts";
import { freshProgram, toolMissing, TOOLS } from "./fresh_program.ts";

for (const [name, tool] of Object.entries(TOOLS)) {
  interopTest(
    `${name} alone is enough to build and run a TypeScript translator`,
    toolMissing(tool),
    () =>
      inFolder(async (folder) => {
        const program = await freshProgram(folder, tool);
        const first = await program.run(["wasmtime"]);
        const said = first.stderr.replace(/^lux9: .* is Deno 2\.9\.6, so it is not used.*\n/, "");
        assert.match(said, /^(lux9: installing .*\n)+lux9: translators run with .*\n$/);
        const { stdout: versions } = await program.run(["version"]);
        assert.equal(/^deno +(.*)/m.exec(versions)?.[1], pinned("DENO_VERSION"));
        await program.run(["translator", "new", "shout", "--lang", "ts"]);
        const source = "export default (input: Lux9.Input) => input.text().toUpperCase();";
        await Deno.writeTextFile(`${program.env.HOME}/shout/main.ts`, source);
        await Deno.writeTextFile(`${program.env.HOME}/input`, "hello");
        // A mirror that is set later must not make Lux9 lose its packages. This one refuses everything.
        await using mirror = Deno.serve(
          { hostname: "127.0.0.1", port: 0, onListen() {} },
          () => new Response("", { status: 403 }),
        );
        const later = { NPM_CONFIG_REGISTRY: `http://127.0.0.1:${mirror.addr.port}/` };
        const built = await program.run(["translator", "build", "shout"], later);
        assert.equal(built.code, 0, built.stderr);
        const { stdout, stderr } = await program.run(["run", "./shout/module.wasm", "input"], later);
        assert.equal(stdout, "HELLO", stderr);
      }),
  );
}
