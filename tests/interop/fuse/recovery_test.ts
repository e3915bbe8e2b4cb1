/** Lux9's own mount when its node or its daemon goes. */
import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { basename } from "node:path";
import { LAUNCHER } from "../../../os/mod.ts";
import { mountedAt } from "../../../servers/host/mounts/mount_table.ts";
import { run } from "../command.ts";
import { interopTest } from "../interop_test_case.ts";
import { workThroughCrashes } from "./crashes.ts";
import { isFree, LockJob } from "./lock_job.ts";
import { mountOwn, Rig, rigMissing, sh } from "./rig.ts";
import { slow } from "../../support/form.ts";
import { eventually } from "../../support/slowness.ts";

const missing = rigMissing();

interopTest(
  "fuse: kill -9 of the node under tar and git loses nothing",
  rigMissing("python3", "git"),
  async () => {
    await workThroughCrashes("volume", 2);
  },
);

slow(interopTest)("fuse: never stuck", missing, async (t) => {
  await using rig = await Rig.start();
  await using patient = await rig.mount("--wait", "3600");
  await using hasty = await rig.mount("--wait", "0", "--aname", "/volume");
  const volume = `${patient.directory}/volume`;
  const interrupted = async (path: string) =>
    assert.equal((await run("timeout", ["--preserve-status", "-s", "INT", "0.3", "cat", path])).code, 130);
  const isBack = async () => (await run("ls", [hasty.directory])).code === 0;

  await t.step("^C ends a read that waits", () => interrupted(`${patient.directory}/log/events`));

  await t.step("^C works while the node says nothing", async () => {
    Deno.kill(rig.node.pid, "SIGSTOP");
    await interrupted(`${volume}/none`).finally(() => Deno.kill(rig.node.pid, "SIGCONT"));
  });

  await t.step("the folder above a mount can be listed while the node says nothing", async () => {
    Deno.kill(rig.node.pid, "SIGSTOP");
    // The limit is below the time after which the mount gives a silent node up.
    const listed = await sh('sleep 1.1; timeout 25 ls -ld "$1" 2>&1', patient.directory)
      .finally(() => Deno.kill(rig.node.pid, "SIGCONT"));
    assert.match(listed, /^d/);
  });

  await t.step("a change that may have been made is never answered with EINTR", async () => {
    // The shell catches the signal and goes on. Its own write is still waiting then, since the node is stopped.
    const append = (resumes: string) =>
      sh(
        `exec 3>>"$1/log"; trap : TERM; kill -STOP $2; trap "kill -CONT $2" EXIT
        (sleep 0.3; kill $$; ${resumes}) &
        if echo line >&3; then echo written; else echo failed; fi; wait || true`,
        volume,
        `${rig.node.pid}`,
      );
    assert.equal(await append("sleep 1.5; kill -CONT $2"), "written");

    assert.equal((await rig.lux9("cat", "/volume/log")).trim(), "line");
    assert.equal(await append("true"), "failed");
  });

  await t.step("programs wait or fail while the node is away, and files and locks come back", async () => {
    await using file = await Deno.open(`${volume}/file`, { write: true, create: true });
    await file.lock(true);
    await rig.node.end("SIGKILL");
    const waiting = sh('ls "$1"', patient.directory);
    await assert.rejects(sh('ls "$1"', hasty.directory), /Transport endpoint is not connected/);
    await interrupted(`${volume}/file`);
    await rig.up();
    assert.match(await waiting, /volume/);
    // The lock is taken again in a few round trips, which began before these.
    await sh('for i in $(seq 20); do ls "$1"; done', volume);
    await eventually(isBack, "the mount is back");
    assert.equal((await run("flock", ["-n", "-E", "42", `${hasty.directory}/file`, "true"])).code, 42);
    await file.write(Uint8Array.of(0x78));
    assert.equal(await rig.lux9("cat", "/volume/file"), "x");
  });

  await t.step(
    "down names the mounts that remain, and the folder above one can be listed",
    async () => {
      const { stderr } = await run(LAUNCHER, ["down", "--home", rig.home]);
      await rig.node.end("SIGTERM");
      for (const { directory } of [patient, hasty]) {
        assert.ok(stderr.includes(`lux9 umount ${directory}\n`), stderr);
        const listed = await run("timeout", ["60", "ls", "-ld", directory]);
        assert.deepEqual([listed.code, listed.stderr, listed.stdout[0]], [0, "", "d"]);
      }
      await interrupted(`${patient.directory}/none`);
      await rig.up();
      await eventually(isBack, "the mount is back");
    },
  );

  await t.step(
    "a lock waits for a mount that comes back late, but not for a holder that has ended",
    async () => {
      await using killed = await rig.mount();
      await using kept = await LockJob.start(`${volume}/kept`);
      await using ended = await LockJob.start(`${volume}/ended`);
      await using _orphan = await LockJob.start(`${killed.directory}/volume/orphan`);
      await rig.node.end("SIGKILL");
      await killed.end("SIGKILL");
      await ended[Symbol.asyncDispose]();
      Deno.kill(patient.pid, "SIGSTOP");
      try {
        await rig.up();
        await eventually(isBack, "the other mount is back");
        assert.equal(await isFree(`${hasty.directory}/kept`), false);
        assert.ok(await isFree(`${hasty.directory}/orphan`));
      } finally {
        Deno.kill(patient.pid, "SIGCONT");
      }
      assert.ok(await kept.succeeds(`echo text >${volume}/result`));
      await eventually(() => isFree(`${hasty.directory}/ended`));
      assert.equal(await isFree(`${hasty.directory}/kept`), false);
    },
  );

  await t.step(
    "a holder whose lock a local program has taken changes nothing, unlike other programs",
    async () => {
      await using job = await LockJob.start(`${patient.directory}/host/job.lock`);
      assert.ok(await job.succeeds(`echo first >${volume}/result`));
      await rig.node.end("SIGTERM");
      const waiting = job.succeeds(`echo late >${volume}/result`);
      await using _rival = await LockJob.start(`${rig.hostFolder}/job.lock`);
      await rig.up();
      assert.equal(await waiting, false);
      for (
        const change of ["echo late >>result", "rm result", "mv result moved", "mkdir made", "chmod 0 result"]
      ) {
        assert.equal(await job.succeeds(`cd ${volume} && ${change}`), false, change);
      }
      assert.ok(await job.succeeds(`grep -qx first ${volume}/result`));
      assert.equal(await sh('echo other >>"$1"; cat "$1"', `${volume}/result`), "first\nother");
    },
  );

  await t.step("a lock is lost if a local program changes its file while the node is down", async () => {
    await using job = await LockJob.start(`${patient.directory}/host/counter`);
    await rig.node.end("SIGKILL");
    await sh('sleep 0.1; flock "$1" sh -c \'echo 1 >"$0"\' "$1"', `${rig.hostFolder}/counter`);
    await rig.up();
    assert.equal(await job.succeeds(`echo 1 >${patient.directory}/host/counter`), false);
  });

  await t.step("a working directory follows a move that was made while the node was away", async () => {
    await sh('mkdir -p "$1/old/sub"; echo kept >"$1/old/sub/f"', rig.hostFolder);
    const shell = new Deno.Command("sh", {
      args: ["-c", 'cd "$1/host/old/sub"; echo ready; read -r _; cat f', "sh", patient.directory],
      stdin: "piped",
      stdout: "piped",
    }).spawn();
    const said = shell.stdout.pipeThrough(new TextDecoderStream())[Symbol.asyncIterator]();
    await said.next();
    await rig.node.end("SIGTERM");
    await Deno.rename(`${rig.hostFolder}/old`, `${rig.hostFolder}/new`);
    await rig.up();
    await shell.stdin.close();
    assert.deepEqual([await Array.fromAsync(said), (await shell.status).code], [["kept\n"], 0]);
  });

  await t.step("a mount in a folder that the node serves is not entered", async () => {
    await using inner = await mountOwn(rig.address, [], rig.hostFolder);
    await assert.rejects(sh('ls "$1/host/$2"', inner.directory, basename(inner.directory)), /busy|timed out/);
  });

  await t.step("a killed daemon leaves no mount, although it is in use", async () => {
    await using _file = await Deno.open(`${volume}/file`);
    await patient.end("SIGKILL");
    await eventually(() => !mountedAt(patient.directory), "the mount goes");
  });

  await t.step("up --mount mounts, takes the mount over after kill -9, and unmounts", async () => {
    const tree = `${rig.folder}/new/tree`;
    for (let start = 0; start < 2; start++) {
      await rig.node.end("SIGKILL");
      await rig.up("--mount", tree);
      assert.equal(await sh('cat "$1/volume/file"', tree), "x");
    }
    assert.equal(await rig.node.end("SIGINT"), 0);
    assert.ok(!mountedAt(tree) && existsSync(tree));
  });
});

slow(interopTest)("fuse: removals, binds and changes through them reach the cache", missing, async () => {
  await using rig = await Rig.start();
  await using mount = await rig.mount();
  const inMount = (script: string) => sh(`cd "$1"; ${script}`, mount.directory);
  const becomes = (size: string) =>
    eventually(
      async () => await inMount("stat -c %s volume/d/f || echo none") === size,
      `the size is ${size}`,
    );
  await inMount("mkdir volume/d; echo 1 >volume/d/f; echo bind /volume/d /mem >ctl");
  await becomes("2");
  const fids = async (): Promise<number> => JSON.parse(await inMount("cat status.json")).fids;
  await inMount("mkdir volume/many; cd volume/many; touch $(seq 50)");
  const before = await fids();
  await rig.lux9("rm", "-r", "/volume/many");
  await eventually(async () => await fids() < before - 40, "removed files are let go");
  await inMount("mv mem/f mem/g");
  await becomes("none");
  await inMount("touch host/added; echo bind -a /host /volume/d >ctl");
  await eventually(async () => await inMount("ls volume/d") === "added\ng", "the union shows");
});
