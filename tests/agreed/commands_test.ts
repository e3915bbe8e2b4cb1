/** `lock` and `once` as a shell runs them, on a node without a mesh. */
import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { ask } from "../../cli/agreed/ask.ts";
import { socketOf } from "../../node/home/mod.ts";
import { IS_SHORT } from "../support/form.ts";
import { inFolder, lux9 } from "../support/lux9_command.ts";
import { until } from "../support/slowness.ts";
import { LocalNode } from "./local_node.ts";
import { LAUNCHER } from "../../os/mod.ts";

const WAIT_MS = 30_000;
/** Starts a process in a session of its own, whose parent ends at once. It writes its pid to the file `$1`, and ignores SIGTERM. */
const DAEMON =
  `(setsid sh -c 'trap "" TERM; echo $$ >$0.new; mv $0.new $0; until [ -e $0.stop ]; do sleep .1; done' "$1" &)`;

Deno.test("lock and once", (t) =>
  inFolder(async (home) => {
    await using node = await new LocalNode(home).start();
    const command = (verb: string, ...words: string[]) => lux9(verb, "--home", home, ...words);
    const leaseOf = async (name: string) => (await ask(node.tree, { kind: "show", name })).lease;
    const exists = (name: string) => until(name, () => existsSync(`${home}/${name}`), WAIT_MS);

    /** `said` has the standard error so far. */
    function start(program: string, ...args: string[]) {
      const child = new Deno.Command(program, { args, cwd: home, stdin: "null", stderr: "piped" }).spawn();
      const started = { child, said: "", code: Promise.resolve(0) };
      started.code = (async () => {
        for await (const text of child.stderr.pipeThrough(new TextDecoderStream())) started.said += text;
        return (await child.status).code;
      })();
      return started;
    }

    async function holdWithDaemon(name: string, then: string, ...options: string[]) {
      const holder = start(
        LAUNCHER,
        "lock",
        "--home",
        home,
        ...options,
        name,
        "sh",
        "-c",
        `${DAEMON}; ${then}`,
        "sh",
        name,
      );
      await exists(name);
      const pid = Deno.readTextFileSync(`${home}/${name}`).trim();
      const isAlive = () =>
        Deno.readTextFile(`/proc/${pid}/stat`).then((text) => !/\) Z/.test(text), () => false);
      return { holder, isAlive, dies: () => until("the daemon dies", async () => !await isAlive(), WAIT_MS) };
    }

    await t.step("the command inherits what it would from env(1)", async () => {
      const script = String.raw`
        exec 9</dev/null; ulimit -Sn 200; umask 027; printf 'echo "$@"' >plain; chmod +x plain
        big=$(printf %120000s x); look='cat /proc/$$/environ /proc/$$/cmdline /proc/$$/limits; umask; ls /proc/$$/fd'
        with() { env -i --ignore-signal=HUP,INT --block-signal=USR2 PATH="$PATH" HOME="$HOME" $'LATIN=caf\xe9' BIG="$big" \
          DENO_DIR=/own root=mine OLDPWD=/before 'BASH_FUNC_f%%=() { :; }' 'a.b=' "$@"; }
        all() { with "$@" sh -c "$look" $'caf\xe9' '' -n -- --version '\xe9'; with "$@" grep '^Sig[BI]' /proc/self/status; }
        all env LUX9_LOCK=l >expected; all "$0" lock --home . l >locked
        with env ./plain -q >>expected; with "$0" once --home . o ./plain -q >>locked`;
      const shell = start("bash", "-ec", script, LAUNCHER);
      assert.equal(await shell.code, 0, shell.said);
      const [expected, locked] = ["expected", "locked"].map((name) =>
        new TextDecoder("latin1").decode(Deno.readFileSync(`${home}/${name}`)).replace(
          / {1000,}/,
          (all) => `${all.length}`,
        )
      );
      assert.match(expected, /caf\xe9.*Max open files +200 .*SigBlk:\s+0+800\n/s);
      assert.equal(locked.replace(/LUX9_FENCE=\d+\0/, ""), expected);
    });

    await t.step("at a terminal the command can open it, and gets ^C once", async () => {
      const inner =
        `trap 'echo INT >>got' INT; echo >/dev/tty && touch at-terminal; until [ -e typed ]; do sleep .1; done`;
      await Deno.writeTextFile(`${home}/inner`, inner);
      const args = ["-qec", `exec '${LAUNCHER}' lock --home . tty sh inner`, "/dev/null"];
      const child = new Deno.Command("script", { args, cwd: home, stdin: "piped", stdout: "null" }).spawn();
      const keys = child.stdin.getWriter();
      await exists("at-terminal");
      await keys.write(Uint8Array.of(3));
      await exists("got");
      await leaseOf("lock/tty");
      await Deno.writeTextFile(`${home}/typed`, "");
      assert.equal((await child.status).code, 0);
      await keys.close();
      assert.equal(await Deno.readTextFile(`${home}/got`), "INT\n");
    });

    await t.step("^C that ends the command frees the lock, and ends the shell's loop too", async () => {
      const inner = `[ -e looping ] && exec touch repeated; touch looping; exec sleep 600`;
      const loop = `for i in 1 2; do '${LAUNCHER}' lock --home . loop sh -c '${inner}'; done`;
      await Deno.writeTextFile(`${home}/loop`, loop);
      const args = ["-qec", "exec bash loop", "/dev/null"];
      const child = new Deno.Command("script", { args, cwd: home, stdin: "piped", stdout: "null" }).spawn();
      const keys = child.stdin.getWriter();
      await exists("looping");
      await keys.write(Uint8Array.of(3));
      const { code } = await child.status;
      await keys.close();
      assert.deepEqual(
        [code, existsSync(`${home}/repeated`), await leaseOf("lock/loop")],
        [130, false, undefined],
      );
    });

    await t.step("signals that the caller ignores, as under nohup, end nothing", async () => {
      const inner = "touch deaf; until [ -e deaf.stop ]; do sleep .1; done; exit 5";
      const words = [LAUNCHER, "lock", "--home", home, "deaf", "sh", "-c", inner];
      const { child, code } = start("env", "--ignore-signal=HUP,INT,TERM", ...words);
      await exists("deaf");
      for (const signal of ["SIGHUP", "SIGINT", "SIGTERM"] as const) {
        child.kill(signal);
      }
      await Deno.writeTextFile(`${home}/deaf.stop`, "");
      assert.deepEqual([await code, await leaseOf("lock/deaf")], [5, undefined]);
    });

    if (IS_SHORT) return;

    await t.step("the lock is held until a daemon has ended, and is listed", async () => {
      const { holder } = await holdWithDaemon("waits", "exit 7");
      assert.match((await command("lock", "--list")).out, /^waits +this node +fence \d+ +ttl 30s\n$/);
      for (const seconds of ["0", "0.5"]) {
        const { code, err } = await command("lock", "-w", seconds, "waits", "true");
        assert.match(`${code} ${err}`, /^75 .*waits is held by/);
      }
      await until("it says why", () => /held until these have ended too: sh \(/.test(holder.said), WAIT_MS);
      await Deno.writeTextFile(`${home}/waits.stop`, "");
      assert.deepEqual([await holder.code, await leaseOf("lock/waits")], [7, undefined]);
    });

    await t.step("a daemon dies with the holder, whose lock --free then waits out", async () => {
      const { holder, dies } = await holdWithDaemon("killed", "sleep 600", "--ttl", "8s");
      holder.child.kill("SIGKILL");
      await Promise.all([dies(), holder.code]);
      assert.equal((await command("lock", "--free", "killed")).out, "killed is free\n");
    });

    await t.step("--free leaves a live holder alone; with --force the holder kills its daemon", async () => {
      const { holder, isAlive, dies } = await holdWithDaemon("forced", "sleep 600", "--ttl", "12s");
      assert.match((await command("lock", "--free", "forced")).err, /its holder is alive/);
      assert.ok(await isAlive());
      assert.equal((await command("lock", "--free", "--force", "forced")).out, "forced is free\n");
      await dies();
      assert.equal(await holder.code, 75);
    });

    await t.step("once keeps the fence of a lock around it", async () => {
      const put = `"$0" put --home "$1" --fence "$LUX9_LOCK:$LUX9_FENCE" /dev/null /agreed/fenced`;
      const inner = [LAUNCHER, "once", "--home", home, "inner", "sh", "-c", put, LAUNCHER, home];
      assert.deepEqual(await command("lock", "outer", ...inner), { code: 0, out: "", err: "" });
    });

    await t.step("over a restart a waiter waits on, and results are reported", async () => {
      const { holder } = await ask(node.tree, { kind: "take", name: "lock/busy", ttlMs: 600_000 });
      const waiter = start(LAUNCHER, "lock", "--home", home, "busy", "touch", "ran");
      // Its refused request is in the journal.
      await until(
        "the waiter has asked",
        () => Deno.readTextFileSync(`${home}/agreed.d/alone`).includes("has lock busy"),
        WAIT_MS,
      );
      const job = (name: string, ...where: string[]) =>
        start(
          LAUNCHER,
          "once",
          ...where,
          name,
          "sh",
          "-c",
          `touch ${name}; until [ -e go ]; do sleep .1; done; exit 4`,
        );
      const jobs = [job("near", "--home", home), job("far", "--addr", `unix!${socketOf(home)}`)];
      await Promise.all([exists("near"), exists("far")]);
      await node.stop();
      await Deno.writeTextFile(`${home}/go`, "");
      assert.equal(await jobs[0].code, 4);
      await until(
        "both wait",
        () => /Still waiting/.test(waiter.said) && /waits for/.test(jobs[1].said),
        WAIT_MS,
      );
      await node.start();
      assert.equal(await jobs[1].code, 4);
      for (const name of ["near", "far"]) {
        assert.equal((await leaseOf(`once/${name}`))?.code, 4);
      }
      await ask(node.tree, { kind: "release", name: "lock/busy", holder: holder! });
      assert.equal(await waiter.code, 0, waiter.said);
      assert.deepEqual(
        [...Deno.readDirSync(`${home}/agreed.d`)].map(({ name }) => name),
        ["alone"],
      );
    });

    await t.step("--rerun repeats a failed job only, and --forget any", async () => {
      assert.equal((await command("once", "--retry", "near", "echo", "ran")).code, 1);
      for (const out of ["ran\n", ""]) {
        assert.equal((await command("once", "--rerun", "near", "echo", "ran")).out, out);
      }
      assert.equal((await command("once", "--forget", "near")).out, "near is forgotten\n");
      const listed: { name: string }[] = JSON.parse((await command("once", "--list", "--json")).out);
      assert.deepEqual(
        listed.map(({ name }) => name),
        ["far", "inner", "o"],
      );
    });

    await t.step("an empty name is an error", async () => {
      for (const words of [["lock", ""], ["once", "", "true"]]) {
        const { code, err } = await command(words[0], ...words.slice(1));
        assert.match(`${code} ${err}`, /^2 .*The name is empty/);
      }
    });
  }));
