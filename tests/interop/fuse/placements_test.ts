/** `lux9 share DIR --in-place`, also where it is killed. */
import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { mountedAt } from "../../../servers/host/mounts/mount_table.ts";
import { interopTest } from "../interop_test_case.ts";
import { Rig, rigMissing, sh } from "./rig.ts";
import { LAUNCHER } from "../../../os/mod.ts";
import { slow } from "../../support/form.ts";
import { eventually } from "../../support/slowness.ts";

const MESH_YAML = 'mesh: {listen: ["tcp!127.0.0.1!0"], discover: false, relay: false}';
const FILL = `mkdir -p "$1/sub/empty"; cd "$1"; echo one >a; ln a sub/hard; ln -s ../a sub/soft; mkfifo fifo
  seq 100000 >large; echo two >"$(printf 'gr\\366\\337e')"; chmod 400 large; chmod 1700 .`;
/** Names, types, modes, times and contents. */
const DESCRIBE =
  `cd "$1"; { find . -printf '%p %M %l\\n'; find . -type f -printf '%p %n %T@\\n' -exec cksum {} +; } | sort`;

/** Founds a mesh, or joins one. */
async function meshRig(invitation?: string): Promise<Rig> {
  const rig = await Rig.start();
  await rig.node.end("SIGTERM");
  await Deno.writeTextFile(`${rig.home}/lux9.yaml`, MESH_YAML);
  await rig.up();
  if (invitation === undefined) await rig.lux9("mesh", "init", "lab", "--name", "alpha");
  else await rig.lux9("join", invitation.trim(), "--name", "beta");
  return rig;
}

/** Shares a folder under strace, whose options send a signal at a system call. */
function shareTraced(rig: Rig, folder: string, strace: string[]): Promise<string> {
  const share = [LAUNCHER, "share", "--home", rig.home, folder, "--in-place", "--with", "alpha"];
  return sh('strace "$@"', "-o", `${rig.folder}/trace`, ...strace, ...share);
}

slow(interopTest)(
  "in place: a folder is shared, comes back with its node, and is restored",
  rigMissing(),
  async () => {
    await using rig = await meshRig();
    const folder = `${rig.folder}/my notes`;
    const share = (path = folder, ...more: string[]) => rig.lux9("share", path, "--in-place", ...more);
    await sh(FILL, folder);
    const original = await sh(DESCRIBE, folder);
    await assert.rejects(share(rig.folder), /holds the node's data directory/);
    await assert.rejects(share(folder, "--with", "beta"), /no member "beta"/);
    {
      using _file = await Deno.open(`${folder}/a`, { write: true });
      await assert.rejects(share(), /open for writing/);
    }
    await Deno.mkdir(`${folder}.before`);
    await assert.rejects(share(), /before exists/);
    await Deno.remove(`${folder}.before`);

    assert.match(await share(), /is shared with all nodes/);
    for (const path of [folder, `${folder}.before`]) assert.equal(await sh(DESCRIBE, path), original);
    await sh('echo new >"$1/new"; rm -rf "$1.before"', folder);
    assert.match(await rig.lux9("cat", "/vol/my-notes/new"), /new/);
    assert.match(await rig.lux9("uninstall"), /first run lux9 unshare my-notes --restore/);
    const changed = await sh(DESCRIBE, folder);
    await rig.crash();
    assert.equal(await sh(DESCRIBE, folder), changed);

    await rig.node.end("SIGTERM");
    assert.equal(await sh('stat -c %a "$1"; chmod 700 "$1"; touch "$1/stray"', folder), "0");
    await rig.up();
    assert.equal(await sh('ls "$1"; rm "$1/stray"', folder), "stray");
    await rig.crash();
    assert.equal(await sh(DESCRIBE, folder), changed);

    assert.match(await rig.lux9("unshare", "my-notes", "--restore"), /not shared any more/);
    await rig.crash();
    assert.equal(mountedAt(folder), undefined);
    assert.equal(await sh(DESCRIBE, folder), changed);
  },
);

slow(interopTest)(
  "in place: no file is lost where command and node are killed",
  rigMissing("strace"),
  async () => {
    await using rig = await meshRig();
    const paths = ["-P", `${rig.home}/in-place`, "-P", rig.folder];
    // These folders are synced before the copy, just before the rename of the folder, and just after it.
    for (const sync of [1, 2, 3]) {
      const folder = `${rig.folder}/notes${sync}`;
      await sh(FILL, folder);
      const original = await sh(DESCRIBE, folder);
      await assert.rejects(
        shareTraced(rig, folder, [...paths, "-e", `inject=fsync:signal=KILL:when=${sync}`]),
        /code 137/,
      );
      assert.equal(existsSync(`${folder}.before`), sync === 3);
      const { stage } = JSON.parse(await Deno.readTextFile(`${rig.home}/in-place/notes${sync}.json`));
      assert.equal(stage, sync === 1 ? "copying" : "copied");
      await rig.crash();
      assert.equal(await sh(DESCRIBE, folder), original, `killed at fsync ${sync}`);
      await sh('cd "$1"; rm -f large; echo later >b', folder);
      const changed = await sh(DESCRIBE, folder);
      assert.match(await rig.lux9("share", folder, "--in-place"), /is shared with alpha/);
      assert.ok(mountedAt(folder));
      assert.equal(await sh(DESCRIBE, folder), changed);
    }
  },
);

interopTest("in place: a folder that changes during the copy stays", rigMissing("strace"), async () => {
  await using rig = await meshRig();
  const folder = `${rig.folder}/notes`;
  await sh('mkdir "$1"; echo one >"$1/a"; touch "$2/trace"', folder, rig.folder);
  const stopAtRead = ["-f", "-P", `${folder}/a`, "-e", "inject=pread64:signal=STOP:when=1"];
  const refused = assert.rejects(shareTraced(rig, folder, stopAtRead), /notes\/a changed during the copy/);
  const stopped = () => /^(\d+) +--- stopped/m.exec(Deno.readTextFileSync(`${rig.folder}/trace`))?.[1];
  await eventually(() => stopped() !== undefined, "the copy reads the file");
  await sh('echo two >>"$1/a"; kill -CONT "$2"', folder, stopped()!);
  await refused;
  assert.equal(mountedAt(folder), undefined);
  assert.equal(await sh('cat "$1/a"', folder), "one\ntwo");
});

slow(interopTest)(
  "in place: two machines that have the same folder come to one volume",
  rigMissing(),
  async () => {
    await using alpha = await meshRig();
    await using beta = await meshRig(await alpha.lux9("invite"));
    const [there, here] = [alpha, beta].map(({ folder }) => folder);
    const shows = (path: string, text: string) =>
      eventually(async () => await sh('cat "$1" || true', path) === text, `${path} has ${text}`);
    const hears = (name: string) =>
      eventually(
        async () => (await beta.lux9("mesh", "status")).includes(`subscribe ${name}`),
        "beta hears of it",
      );
    const fill = 'mkdir -p "$1/sub"; cd "$1"; echo same >same; echo "$2" >sub/both; echo "$2" >"of-$2"';
    for (const name of ["docs", "twice"]) {
      await sh(fill, `${there}/${name}`, "alpha");
      await sh(fill, `${here}/${name}`, "beta");
    }
    const merged = "of-alpha of-beta same sub/both sub/both.before";
    const list = (folder: string) => sh('cd "$1"; echo of-* same* sub/*', folder);

    await alpha.lux9("share", `${there}/docs`);
    await hears("docs");
    await assert.rejects(beta.lux9("share", `${here}/docs`, "--in-place"), /lux9 subscribe docs --in-place/);
    assert.match(
      await beta.lux9("subscribe", "docs", "--in-place", `${here}/docs`),
      /2 files of this node added/,
    );
    assert.equal(await list(`${here}/docs`), merged);
    assert.equal(await sh('cat "$1/sub/both"', `${here}/docs.before`), "beta");
    await alpha.lux9("put", `${there}/docs/same`, "/vol/docs/later");
    await shows(`${here}/docs/later`, "same");

    // A volume on each side, as when neither had heard of the other.
    await beta.lux9("share", `${here}/twice`, "--in-place");
    await beta.lux9("unshare", "twice");
    await eventually(
      async () => !(await alpha.lux9("mesh", "status")).includes("subscribe twice"),
      "alpha hears of it",
    );
    await alpha.lux9("share", `${there}/twice`);
    await hears("twice");
    await beta.lux9("subscribe", "twice", "--merge");
    assert.equal(await list(`${here}/twice`), merged);
    await beta.crash();
    for (const name of ["docs", "twice"]) assert.equal(await list(`${here}/${name}`), merged);

    assert.match(await beta.lux9("unsubscribe", "docs", "--drop"), /docs is removed/);
    assert.equal(existsSync(`${here}/docs`), false);

    // A lost home leaves a closed mount point and docs.before.
    await Deno.mkdir(`${here}/docs`, { mode: 0 });
    await alpha.lux9("put", `${there}/docs/same`, "/vol/docs/far.bin");
    await beta.lux9(
      "subscribe",
      "docs",
      "--in-place",
      `${here}/docs`,
      "--as",
      "own",
      "--contents",
      "on-demand",
    );
    assert.equal(await sh('cd "$1"; echo of-* far*', `${here}/docs`), "of-alpha of-beta far.bin");

    await assert.rejects(beta.lux9("unshare", "docs", "--restore"), /lux9 unsubscribe docs --restore/);
    await beta.lux9("mesh", "pause");
    await assert.rejects(beta.lux9("unsubscribe", "docs", "--restore"), /far\.bin/);
    assert.ok(mountedAt(`${here}/docs`));
    await beta.lux9("mesh", "resume");
    await shows(`${here}/docs/far.bin`, "same");
    assert.match(await beta.lux9("unsubscribe", "docs", "--restore"), /plain folder again[^]*on its own/);
    assert.equal(mountedAt(`${here}/docs`), undefined);
    assert.equal(await list(`${here}/docs`), merged);
    assert.match(await alpha.lux9("mesh", "status"), /vol\/docs/);
  },
);
