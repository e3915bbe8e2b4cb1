/** docs/design/release-contract.md. The paths here are those that installed keepers have in their code: they never follow a move. */
import assert from "node:assert/strict";
import { readdirSync } from "node:fs";
import { pathToFileURL } from "node:url";
import { packedBy } from "../../node/releases/program/mod.ts";
import { VERSION } from "../../cli/version.ts";
import { exists, LAUNCHER, PROGRAM_ROOT } from "../../os/mod.ts";
import { FORMAT, THIN_FORMAT } from "../../state/store/schema.ts";
import { mustRun } from "../interop/command.ts";
import { interopTest } from "../interop/interop_test_case.ts";
import { inFolder } from "../support/lux9_command.ts";
import {
  launchCommandOf,
  PREVIOUS_RELEASE,
  releaseMissing,
  sharedRelease,
  VAULT_RELEASE,
} from "./program.ts";
import { RULE_SET } from "../../mesh/membership/rules/membership.ts";
import { FORMAT as VAULT_FORMAT } from "../../services/vaults/head/mod.ts";

const read = (path: string) => Deno.readTextFileSync(`${PROGRAM_ROOT}/${path}`);

/** Installed keepers look for lines that begin like this. */
const SOURCE_LINES = [
  ["cli/version.ts", `export const VERSION = "${VERSION}";\n`],
  ["state/store/schema.ts", `export const FORMAT = ${FORMAT};\n`],
  ["state/store/schema.ts", `export const THIN_FORMAT = ${THIN_FORMAT};\n`],
  ["mesh/membership/rules/membership.ts", `export const RULE_SET = ${RULE_SET};\n`],
  ["services/vaults/head/head.ts", `export const FORMAT = ${VAULT_FORMAT};\n`],
];

Deno.test("the paths that installed nodes look for are packed", () => {
  const { files, bin } = JSON.parse(read("package.json"));
  const isPacked = packedBy(files);
  const paths = [
    "cli/main.ts",
    "deno.json",
    "os/no_inspector.ts",
    "machine/main.ts",
    "node/releases/facts.json",
  ];
  for (const path of [...paths, ...SOURCE_LINES.map(([path]) => path)]) {
    assert.ok(isPacked(path) && exists(`${PROGRAM_ROOT}/${path}`), path);
  }
  assert.ok(isPacked(".lux9/deno-dir/npm/lux9-packages") && !isPacked("release.json"));
  const { isFile, mode } = Deno.lstatSync(LAUNCHER);
  assert.ok(bin.lux9 === "lux9" && isFile && mode! & 0o100);
});

Deno.test("the source has the lines that installed keepers read", () => {
  for (const [path, line] of SOURCE_LINES) assert.ok(read(path).includes(`\n${line}`), `${path}: ${line}`);
  for (const setting of [/^ +backup: /m, /^ +includeIgnored: /m]) {
    assert.match(read("services/folders/settings.ts"), setting);
  }
});

Deno.test("node/releases/facts.json agrees with the source", () => {
  assert.deepEqual(JSON.parse(read("node/releases/facts.json")), {
    version: VERSION,
    storageFormat: FORMAT,
    ruleSet: RULE_SET,
    vaultFormat: VAULT_FORMAT,
  });
});

// No update replaces a keeper, so the oldest one counts too.
for (const release of [VAULT_RELEASE, PREVIOUS_RELEASE]) {
  interopTest(
    `the keeper of ${release} starts this tree with and without a shell`,
    await releaseMissing(release),
    async () => {
      const programOf = await launchCommandOf(release, await sharedRelease(release));
      for (const hasShell of [true, false]) {
        const { command, args, env } = programOf(PROGRAM_ROOT, hasShell);
        assert.equal(await mustRun(command, [...args, "--version"], { env }), `${VERSION}\n`);
      }
    },
  );
}

interopTest(
  "a server project of the previous release passes the type check and its test, once this tree is installed",
  await releaseMissing(PREVIOUS_RELEASE),
  () =>
    inFolder(async (folder) => {
      const launcher = await sharedRelease(PREVIOUS_RELEASE);
      const old = new URL(".", pathToFileURL(Deno.realPathSync(launcher)));
      const cwd = `${folder}/weather`;
      await mustRun(launcher, ["server", "new", "weather", "--dir", cwd]);
      const linking = readdirSync(cwd, { recursive: true, encoding: "utf8" })
        .map((name) => `${cwd}/${name}`)
        .filter((path) => Deno.statSync(path).isFile && Deno.readTextFileSync(path).includes(old.href));
      assert.ok(linking.length > 0);
      for (const path of linking) {
        const text = Deno.readTextFileSync(path);
        Deno.writeTextFileSync(path, text.replaceAll(old.href, `${pathToFileURL(PROGRAM_ROOT)}/`));
      }
      await mustRun(Deno.execPath(), ["check", "main.ts"], { cwd, timeoutMs: 120_000 });
      assert.match(await mustRun(LAUNCHER, ["server", "test", cwd], { timeoutMs: 120_000 }), /1 passed/);
    }),
);
