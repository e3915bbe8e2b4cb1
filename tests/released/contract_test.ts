/** docs/design/release-contract.md. The paths here are those that 16372cea has in its code: they never follow a move. */
import assert from "node:assert/strict";
import { readdirSync } from "node:fs";
import { pathToFileURL } from "node:url";
import { packedBy } from "../../node/releases/program/mod.ts";
import { VERSION } from "../../cli/version.ts";
import { exists, LAUNCHER, PROGRAM_ROOT } from "../../os/mod.ts";
import { FORMAT } from "../../state/store/mod.ts";
import { amount } from "../support/amount.ts";
import { mustRun } from "../interop/command.ts";
import { inFolder } from "../support/lux9_command.ts";
import {
  BUCKET_RELEASE,
  GUEST_RELEASE,
  launchCommandOf,
  PREPARE_RELEASE,
  releaseMissing,
  THIN_RELEASE,
  unpackRelease,
  VAULT_RELEASE,
} from "./program.ts";
import { RULE_SET } from "../../mesh/membership/rules/membership.ts";
import { FORMAT as VAULT_FORMAT } from "../../services/vaults/head/mod.ts";
import { knownRuleSet, knownVaultFormat } from "../../node/releases/manifest/mod.ts";

const read = (path: string) => Deno.readTextFileSync(`${PROGRAM_ROOT}/${path}`);

Deno.test("the paths that installed nodes look for are packed", () => {
  const { files, bin } = JSON.parse(read("package.json"));
  const isPacked = packedBy(files);
  const paths =
    "cli/main.ts cli/version.ts state/store/schema.ts deno.json os/no_inspector.ts machine/main.ts";
  for (const path of paths.split(" ")) assert.ok(isPacked(path) && exists(`${PROGRAM_ROOT}/${path}`), path);
  assert.ok(isPacked(".lux9/deno-dir/npm/lux9-packages") && !isPacked("release.json"));
  const { isFile, mode } = Deno.lstatSync(LAUNCHER);
  assert.ok(bin.lux9 === "lux9" && isFile && mode! & 0o100);
});

Deno.test("the version and the storage format can be read as text", () => {
  assert.equal(/^export const VERSION = "(.*)";$/m.exec(read("cli/version.ts"))?.[1], VERSION);
  assert.equal(/^export const FORMAT = (\d+);$/m.exec(read("state/store/schema.ts"))?.[1], String(FORMAT));
});

Deno.test("the rule set of membership and the format of vaults can be read as text", async () => {
  assert.equal(await knownVaultFormat(PROGRAM_ROOT), VAULT_FORMAT);
  assert.equal(await knownRuleSet(PROGRAM_ROOT), RULE_SET);
});

// The later releases ask for the same paths, so they are checked only with `--all`.
const RELEASES = [VAULT_RELEASE, BUCKET_RELEASE, GUEST_RELEASE, THIN_RELEASE, PREPARE_RELEASE];
for (const release of RELEASES.slice(0, amount(1, RELEASES.length))) {
  Deno.test(`${release} can use this tree`, (t) => checkContract(t, release));
}

async function checkContract(t: Deno.TestContext, release: string): Promise<void> {
  const missing = await releaseMissing(release);
  if (missing) return console.log(`SKIP ${t.name}: ${missing}`);
  await inFolder(async (folder) => {
    const launcher = await unpackRelease(release, folder);
    const old = new URL(".", pathToFileURL(Deno.realPathSync(launcher)));

    await t.step("its keeper starts it with and without a shell", async () => {
      const programOf = await launchCommandOf(release, launcher);
      for (const hasShell of [true, false]) {
        const { command, args, env } = programOf(PROGRAM_ROOT, hasShell);
        assert.equal(await mustRun(command, [...args, "--version"], { env }), `${VERSION}\n`);
      }
    });

    await t.step("its exports are in the same files", () => {
      const released = JSON.parse(Deno.readTextFileSync(new URL("deno.json", old))).exports;
      const { exports } = JSON.parse(read("deno.json"));
      assert.deepEqual({ ...exports, ...released }, exports);
    });

    await t.step(
      "its server project passes the type check and its test, once this tree is installed",
      async () => {
        const cwd = `${folder}/weather`;
        await mustRun(launcher, ["server", "new", "weather", "--dir", cwd]);
        // Up to 0.3.0 the import map names the program's files, and later the modules in the project's .lux9 do.
        const linking = readdirSync(cwd, { recursive: true, encoding: "utf8" }).map((name) =>
          `${cwd}/${name}`
        )
          .filter((path) => Deno.statSync(path).isFile && Deno.readTextFileSync(path).includes(old.href));
        assert.ok(linking.length > 0);
        for (const path of linking) {
          const text = Deno.readTextFileSync(path);
          Deno.writeTextFileSync(path, text.replaceAll(old.href, `${pathToFileURL(PROGRAM_ROOT)}/`));
        }
        await mustRun(Deno.execPath(), ["check", "main.ts"], { cwd, timeoutMs: 120_000 });
        assert.match(await mustRun(LAUNCHER, ["server", "test", cwd], { timeoutMs: 120_000 }), /1 passed/);
      },
    );
  });
}
