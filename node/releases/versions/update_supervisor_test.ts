import assert from "node:assert/strict";
import { cpSync } from "node:fs";
import { basename, dirname } from "node:path";
import { fileURLToPath } from "node:url";
import { NineError } from "../../../os/mod.ts";
import { UpdateSupervisor } from "./update_supervisor.ts";
import type { VersionsState } from "./state.ts";
import { VersionsFolder } from "./versions_folder.ts";
import { slow } from "../../../tests/support/form.ts";

const [FAKE_NODE, CONFIG] = ["./testing/fake_node.ts", "../../../deno.json"].map((path) =>
  fileURLToPath(import.meta.resolve(path))
);

/** Calls `before` ahead of each write of the state. */
class WatchedFolder extends VersionsFolder {
  constructor(home: string, readonly before: () => void = () => {}) {
    super(home);
  }

  override async write(state: VersionsState): Promise<void> {
    this.before();
    await super.write(state);
  }
}

function newHome(base: string): string {
  const home = Deno.makeTempDirSync({ dir: base });
  for (const folder of ["run", "versions/2.0.0/cli", "versions/3.0.0/cli"]) {
    Deno.mkdirSync(`${home}/${folder}`, { recursive: true });
    if (folder !== "run") Deno.writeTextFileSync(`${home}/${folder}/main.ts`, "");
  }
  Deno.writeTextFileSync(`${home}/lux9.yaml`, "old");
  for (
    const [path, line] of [["cli/version.ts", 'VERSION = "1.0.0"'], ["state/store/schema.ts", "FORMAT = 7"]]
  ) {
    Deno.mkdirSync(dirname(`${home}/1.0.0/${path}`), { recursive: true });
    Deno.writeTextFileSync(`${home}/1.0.0/${path}`, `export const ${line};`);
  }
  return home;
}

/** The major version and the configuration that the home ends with. */
async function keep(versions: VersionsFolder, goal = ""): Promise<string> {
  const { home } = versions;
  const code = await new UpdateSupervisor({
    versions,
    installed: { version: "1.0.0", folder: "/opt/1.0.0" },
    args: [goal],
    env: () => ({}),
    say() {},
    launchCommand: (folder) => ({
      command: Deno.execPath(),
      args: ["run", "-A", "--quiet", "--config", CONFIG, FAKE_NODE, home, basename(folder)],
      env: {},
    }),
  }).run();
  return `${code} ${Deno.readTextFileSync(`${home}/lux9.yaml`)}`;
}

async function inBase(act: (base: string) => Promise<void>): Promise<void> {
  const base = Deno.makeTempDirSync({ prefix: "lux9-" });
  await act(base).finally(() => Deno.removeSync(base, { recursive: true }));
}

Deno.test("a power loss before any step leaves the old version with its configuration", () =>
  inBase(async (base) => {
    for (const [goal, end] of [["2.0.0", "2 new"], ["3.0.0", "1 old"]]) {
      const home = newHome(base);
      const copies: string[] = [];
      const copy = () => {
        copies.push(Deno.makeTempDirSync({ dir: base }));
        cpSync(home, copies.at(-1)!, { recursive: true, filter: (path) => !path.endsWith("/run/up") });
      };
      assert.equal(await keep(new WatchedFolder(home, copy), goal), end);
      assert.equal(await keep(new VersionsFolder(home)), end);
      assert.equal(copies.length, 3);
      for (const left of copies) assert.equal(await keep(new VersionsFolder(left)), "1 old");
    }
  }));

Deno.test("a disk that is full from any step on leaves the old version running", () =>
  inBase(async (base) => {
    for (let room = 0; room < 3; room++) {
      let writes = 0;
      const versions = new WatchedFolder(newHome(base), () => {
        if (writes++ >= room) throw new NineError("ENOSPC", "The disk is full");
      });
      assert.equal(await keep(versions, "2.0.0"), "1 old");
    }
  }));

Deno.test("a damaged state keeps the linked version, and a missing version gives way to the installed one", () =>
  inBase(async (base) => {
    const versions = new VersionsFolder(newHome(base));
    await keep(versions, "2.0.0");
    Deno.writeTextFileSync(`${versions.path}/state.json`, "{");
    assert.equal(await keep(versions), "2 new");
    await versions.remove("2.0.0");
    assert.equal(await keep(versions), "1 new");
  }));

slow.test("a crash loop goes back, but not to a version that is too old, withdrawn or gone", () =>
  inBase(async (base) => {
    const cases: [string, (versions: VersionsFolder) => unknown][] = [
      ["1 new", () => {}],
      [
        "9 new",
        async (versions) =>
          versions.write({ ...await versions.read(), current: { version: "2.0.0", storageFormat: 8 } }),
      ],
      ["9 new", (versions) => versions.saveWithdrawals({ "1.0.0": "loses locks" })],
      ["9 new", ({ home }) => Deno.remove(`${home}/1.0.0`, { recursive: true })],
    ];
    for (const [end, prepare] of cases) {
      const versions = new VersionsFolder(newHome(base));
      await keep(versions, "2.0.0");
      await prepare(versions);
      for (let start = 0; start < 4; start++) assert.equal(await keep(versions, "crash"), end);
    }
  }));

Deno.test("a node without a way back is started again after a single crash", () =>
  inBase(async (base) => {
    const versions = new VersionsFolder(newHome(base));
    await keep(versions, "2.0.0");
    await versions.saveWithdrawals({ "1.0.0": "loses locks" });
    assert.equal(await keep(versions, "crash once"), "2 new");
  }));
