/** `lux9 cpu` between real nodes. alpha calls, and beta and gamma run. */
import assert from "node:assert/strict";
import { type CommandResult, run, which } from "../interop/command.ts";
import { interopTest } from "../interop/interop_test_case.ts";
import { until } from "../support/slowness.ts";
import { Lab } from "./lab.ts";
import { networkMissing } from "./network.ts";
import { LAUNCHER } from "../../os/mod.ts";
import { ninepfuseMissing } from "../interop/ninepfuse.ts";

const TERMINAL = new URL("./cpu_terminal.py", import.meta.url).pathname;
const WAIT_MS = 30_000;
const absent = ["bwrap", "python3"].find((program) => !which(program));

interopTest("lux9 cpu", absent ? `needs ${absent}` : await networkMissing(), async (t) => {
  await using lab = await Lab.meshed(["alpha", "beta", "gamma"]);
  const [alpha, beta, gamma] = lab.nodes;
  const top = await Deno.realPath(lab.network.folder);
  const project = `${top}/work/my project`;
  await Deno.mkdir(project, { recursive: true });
  await Deno.mkdir(`${top}/work/lib`);
  await Deno.writeTextFile(`${top}/work/lib/secret`, "beside\n");

  /** Runs a script in the project, in which `cpu` is alpha's command and `wait_for FILE` waits for a file. */
  const sh = (script: string): Promise<CommandResult> => {
    const preamble =
      'cpu() { "$LUX9" --home "$ALPHA" cpu "$@"; }; wait_for() { until [ -e "$1" ]; do sleep .05; done; }';
    const [program, ...args] = [...lab.network.on("alpha"), "bash", "-c", `${preamble}\n${script}`];
    return run(program, args, { cwd: project, env: { LUX9: LAUNCHER, ALPHA: alpha.home, BETA: beta.home } });
  };
  const says = async (script: string, stdout: string, code = 0) =>
    assert.deepEqual(await sh(script), { code, stdout, stderr: "" });
  const fails = async (script: string, code: number, message: RegExp) => {
    const result = await sh(script);
    assert.match(result.stderr, message);
    assert.equal(result.code, code);
  };
  const jobsOn = async (node = beta): Promise<{ name: string; user?: string; command?: string }[]> =>
    JSON.parse(await node.node.asOwner((client) => client.get(client.root, "proc.json")))
      .filter(({ kind }: { kind: string }) => kind === "job");
  const noJobs = (node = beta) =>
    until("no job is left", async () => (await jobsOn(node)).length === 0, WAIT_MS);
  const appears = (name: string) =>
    until(name, () => Deno.stat(`${project}/${name}`).then(() => true, () => false), WAIT_MS);

  await t.step("is closed until it is allowed by name, also by an export of /", async () => {
    await beta.run("mesh", "allow", "gamma", "--cpu");
    await beta.run("mesh", "allow", "alpha", "/", "--write");
    await fails("cpu beta -- true", 255, /On beta: lux9 mesh allow alpha --cpu/);
    await beta.run("mesh", "deny", "alpha", "/");
    await fails("cpu delta -- true", 255, /no node delta/);
    await beta.run("mesh", "allow", "alpha", "--cpu");
  });

  await t.step("carries files, separate streams and the exit code", async () => {
    const result = await sh(
      `echo in >a; echo typed | cpu beta -e A=1 -- sh -c 'pwd; cat a -; echo $A >b; echo err >/dev/stderr; exit 7'`,
    );
    assert.deepEqual(result, { code: 7, stdout: `${project}\nin\ntyped\n`, stderr: "err\n" });
    assert.equal(await Deno.readTextFile(`${project}/b`), "1\n");
    await says("head -c 5000000 /dev/urandom >big; cpu beta -- cat <big | cmp - big; rm big", "");
    await says('cpu beta -- yes | head -1; echo "${PIPESTATUS[0]}"', "y\n141\n");
    const nonBlocking = "dd iflag=nonblock oflag=nonblock count=0 status=none";
    await says(
      `seq 99999 | { ${nonBlocking}; cpu beta -- cat; } | dd bs=8 status=none | cmp - <(seq 99999)`,
      "",
    );
    await fails("cpu beta -- wc -c <.", 255, /Cannot read the input/);
    await says("cpu beta -- wc -c 0>/dev/null", "0\n");
    await fails("cpu beta -- no-such-program", 127, /no-such-program/);
    await noJobs();
    await noJobs(alpha);
  });

  await t.step("shows a change of the caller to a job that has cached the file", async () => {
    await says(
      `echo old >c; (wait_for seen; echo new >c; echo made >d) &
      cpu beta -- sh -c 'cat c; test ! -e d; touch seen; until [ -s d ] && grep -q new c; do sleep .05; done; cat c d'`,
      "old\nnew\nmade\n",
    );
  });

  await t.step("respects the locks of the caller's programs", async () => {
    await says(
      `exec 9>lock; flock 9; cpu beta -- flock -n lock true; echo $?; flock -u 9; cpu beta -- flock -n lock echo free`,
      "1\nfree\n",
    );
  });

  await t.step(
    "shows a job its own changes at once, although reads and missing names are cached",
    async () => {
      const script =
        "cat e 2>&-; echo 1 >e; cat e e; echo 22 >e; cat e; echo 3 >>e; cat e; truncate -s 1 e; cat e; " +
        "echo 4 >e2; mv e2 e; cat e; flock e true; flock -w 20 e echo free; rm e; cat e 2>&- || echo gone";
      await says(`cpu beta -- sh -c '${script}'`, "1\n1\n22\n22\n3\n24\nfree\ngone\n");
    },
  );

  await t.step("offers only the working directory and named paths", async () => {
    await alpha.run("put", `${top}/work/lib/secret`, "/data/note");
    await says(
      `ln -s ../lib/secret link; cpu beta -e BETA -- sh -c 'cat link || ls "$BETA" || grep -c : /proc/net/dev' 2>/dev/null`,
      "1\n",
    );
    await says(
      `cpu beta --folder ../lib:ro --bind /data:/mnt -- sh -c 'cat link /mnt/note; touch ../lib/x 2>/dev/null || echo ro'`,
      "beside\nbeside\nro\n",
    );
    await fails(`cpu beta --folder "$ALPHA" -- true`, 255, /overlaps the node's data directory/);
    await fails(`cd "$ALPHA/.."; cpu beta -- true`, 0, /is not offered/);
    await fails("cpu beta --bind /ctl -- true", 255, /\/ctl/);
  });

  await t.step({
    name: "a folder in a 9pfuse mount of the caller's node does not freeze that node",
    ignore: ninepfuseMissing() !== undefined,
    fn: () =>
      says(
        `lux9() { timeout 20 "$LUX9" --home "$ALPHA" "$@"; }
      mkdir ../tree; lux9 mount --with 9pfuse ../tree &>/dev/null; trap 'umount -cfl ../tree' EXIT
      (cd ../tree/data && lux9 cpu beta -- cat note); lux9 serve ../tree/data /again 2>&1 | grep -o "own tree"`,
        "beside\nown tree\n",
      ),
  });

  await t.step("--detach fails if the program cannot start", async () => {
    await fails("cpu beta -d -- nonesuch", 127, /Cannot run nonesuch/);
  });

  await t.step("$PWD works through a symlink", async () => {
    await says(`ln -s lib ../short; cd ../short; cpu beta -- cat "$PWD/secret"`, "beside\n");
  });

  await t.step("a folder may be inside another that has the same access", async () => {
    await says(
      "mkdir -p sub/deep; cpu beta --folder sub/deep --folder sub --folder . --folder . -- ls sub",
      "deep\n",
    );
    await fails("cpu beta --folder sub:ro -- touch sub/x", 255, /both or neither/);
  });

  await t.step("a job has its caller's umask", async () => {
    await says(
      `for m in 077 002; do umask $m; cpu beta -- sh -c "touch f$m; mkdir d$m"; stat -c %a f$m d$m; done`,
      "600\n700\n664\n775\n",
    );
  });

  await t.step("passes signals, and hangs up the job of a killed caller", async () => {
    await says(
      `"$LUX9" --home "$ALPHA" cpu beta -- sh -c 'exec 2>&-; trap "echo caught; exit 3" TERM; echo up; while :; do sleep .1; done' >out &
      until [ -s out ]; do sleep .05; done; kill $!; wait $!; echo $?; cat out`,
      "3\nup\ncaught\n",
    );
    await sh(
      `"$LUX9" --home "$ALPHA" cpu beta -- sh -c 'trap "" HUP; touch deaf; sleep 1000' & wait_for deaf; kill -9 $!`,
    );
    await noJobs();
  });

  await t.step("a job that is hung up still has its files to clean up", async () => {
    const job = `bash -c 'trap "sleep .2; rm half" EXIT; touch half; while echo; do sleep .1; done'`;
    await says(`cpu beta -- ${job} 2>&1 | true; test ! -e half`, "");
    await says(
      `"$LUX9" --home "$ALPHA" cpu beta -- ${job} &>/dev/null & wait_for half; sleep .2; kill -HUP $!; wait; test ! -e half`,
      "",
    );
  });

  await t.step(
    "bytes that are not UTF-8 reach an argument, and do not drop a variable silently",
    async () => {
      await says(
        String
          .raw`set -- $'caf\xe91\n' "it's" '\xe9\c $a' ''; cpu beta -- printf '[%s]' "$@" | cmp - <(printf '[%s]' "$@")`,
        "",
      );
      await fails(String.raw`V=$'\xe9' cpu beta -e V -- true`, 255, /not valid unicode/);
    },
  );

  await t.step("a terminal erases whole characters, and its input can end within a line", async () => {
    await says(
      String
        .raw`printf 'aé\177b' | cpu beta -t -- timeout --foreground 10 cp /dev/tty typed >/dev/null && cat typed`,
      "ab",
    );
  });

  await t.step("gives a terminal with resizing, ^C, detaching and coming back", async () => {
    await says(`python3 "${TERMINAL}" "$LUX9" --home "$ALPHA" cpu beta`, "ok\n");
    await noJobs(alpha);
  });

  await t.step(
    "a detached job keeps its files through a cut and a restart of the caller's node",
    async () => {
      const { stdout } = await sh(
        `cpu beta -d -- sh -c 'echo early; until [ -e go ]; do sleep .1; done; cat go; exit 4'`,
      );
      const id = stdout.trim();
      assert.deepEqual((await jobsOn()).map(({ name, user }) => [name, user]), [[`cpu:${id}`, "node:alpha"]]);
      await assert.rejects(gamma.run("cpu", "beta", "--attach", id), /You have no job/);

      const attached = sh("cpu beta -- sh -c 'touch attached; sleep 1000'");
      await appears("attached");
      await lab.network.cut(["alpha"], ["beta", "gamma"]);
      await alpha.stop("SIGKILL");
      const { code, stderr } = await attached;
      assert.match(stderr, /connection .* is lost/);
      assert.equal(code, 255);
      await lab.network.heal();
      await alpha.start();
      await lab.allMeet(WAIT_MS);
      await until("only the detached job is left", async () => (await jobsOn()).length === 1, WAIT_MS);
      await says(`echo late >go.new; mv go.new go; cpu beta --attach ${id}`, "early\nlate\n", 4);
      await noJobs(alpha);
      await says("cpu beta --jobs --json", "[]\n");
    },
  );

  await t.step("--near takes the least busy holder, and its own copy", async () => {
    await gamma.run("mesh", "allow", "alpha", "--cpu");
    await until("the note arrives", async () => (await gamma.try("cat", "/data/note")).code === 0, WAIT_MS);
    await says(
      "cpu beta -d --no-cwd -- sleep 1000 >/dev/null; cpu beta -d --no-cwd -- sleep 1000 >/dev/null",
      "",
    );
    await says("cpu --near /data -- sh -c 'cat /data/note; echo near >/data/made'", "beside\n");
    assert.match(await gamma.run("cat", "/log/audit"), /"action":"create","path":"\/data\/made"/);
    await fails("cpu --near /nowhere -- true", 255, /neither in a shared volume/);
    await fails("cpu --near /n/beta/data -- true", 255, /may not read \/data/);
  });

  await t.step("a job sees computed files if its node may compute, and else the user is told", async () => {
    await says(
      `mkdir site; echo '# Hi' >site/a.md; printf 'from: a.md\\npipe: md2html\\n' >site/a.html.fn
      "$LUX9" --home "$ALPHA" put -r site /data/site >/dev/null 2>&1`,
      "",
    );
    const bound = "cpu beta --no-cwd --bind /data/site:/site -- grep -c '<h1' /site/a.html";
    await fails(bound, 2, /does not see the files that recipes compute.*allow beta \/data\/site --compute/);
    await alpha.run("mesh", "allow", "beta", "/data/site", "--compute");
    await says(bound, "1\n");

    await until(
      "the recipe arrives",
      async () => (await gamma.try("cat", "/data/site/a.html")).code === 0,
      WAIT_MS,
    );
    await gamma.run("mesh", "allow", "alpha", "/data/site");
    const near = "cpu --near /n/gamma/data/site --no-cwd -- grep -c '<h1' /n/gamma/data/site/a.html";
    await fails(near, 2, /on gamma, run lux9 mesh allow alpha PATH --compute/);
    await gamma.run("mesh", "allow", "alpha", "/data/site", "--compute");
    await says(near, "1\n");
  });

  await t.step("a withdrawn grant ends all jobs, and the audit log has them", async () => {
    const attached = sh("cpu beta -- sh -c 'touch last; sleep 1000'");
    await appears("last");
    await beta.run("mesh", "deny", "alpha", "--cpu");
    assert.notEqual((await attached).code, 0);
    await noJobs();
    const audit = await beta.run("cat", "/log/audit");
    assert.match(audit, /"user":"node:alpha","action":"run sleep 1000"/);
    assert.match(audit, /"action":"exit 7"/);
    assert.match(audit, /"action":"kill".*the grant was withdrawn/);
  });
});
