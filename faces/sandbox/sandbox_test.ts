import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { directSession, Engine, type FileServer, Principals } from "../../9p/mod.ts";
import { within } from "../../lib/async/pause.ts";
import { c } from "../../os/libc/mod.ts";
import { Errno, exists, NineError } from "../../os/mod.ts";
import { mem } from "../../servers/mem/mod.ts";
import { readable } from "../../lib/supervisor/confine/for_sandbox.ts";
import { runScript, sandboxTest, startScript } from "./testing/sandboxed.ts";
import { withAdvice } from "./bubblewrap.ts";
import { layoutArguments } from "./layout.ts";
import { type Bind, openTerminal } from "./mod.ts";
import { eventually } from "../../tests/support/slowness.ts";

function tree(): AsyncDisposable & { readonly server: FileServer<object> } {
  const engine = new Engine(mem(), { principals: new Principals([], []) });
  const owner = { name: "somebody", groups: new Set<string>(), standing: "owner" } as const;
  return directSession(engine, owner);
}

sandboxTest("a program sees its binds and the system's programs, and nothing else", async () => {
  const folder = Deno.makeTempDirSync();
  try {
    Deno.mkdirSync(`${folder}/home`);
    Deno.writeTextFileSync(`${folder}/home/key`, "secret");
    const script = `
      echo made >/usr/src/new/project/file; ls -A /usr/src/new/project/home /tmp
      for path in /usr/x /x /etc/x /dev/x /copy/x; do touch $path 2>/dev/null && echo wrote $path; done
      for path in /etc/shadow /root /sys ${folder}; do test -e $path && echo sees $path; done
      echo $$ $(ls /proc/self/fd) $HOME $(id -un) $GIVEN $DENO_DIR
      grep -c : /proc/net/dev; grep CapEff /proc/self/status
      unshare --user true 2>/dev/null || echo no namespace
      exit 7`;
    const { code, output } = await runScript(script, {
      env: { GIVEN: "given", USER: "ann" },
      hidden: [`${folder}/home`],
      binds: [
        { source: folder, target: "/usr/src/new/project" },
        { source: folder, target: "/copy", readOnly: true },
      ],
    });
    assert.match(
      output,
      /^\/tmp:\n\n\/usr\/src\/new\/project\/home:\n2 0 1 2 3 \/home\/ann ann given\n\d\nCapEff:\t0+\nno namespace\n$/,
    );
    assert.deepEqual([code, Deno.readTextFileSync(`${folder}/file`)], [7, "made\n"]);

    Deno.symlinkSync("/oldroot/tmp", `${folder}/link`);
    const binds = [{ source: folder, target: "/a" }, { source: folder, target: "/a/link/b" }];
    await assert.rejects(runScript("", { binds }), /\/a\/link is a symlink/);
  } finally {
    Deno.removeSync(folder, { recursive: true });
  }
});

sandboxTest("folders and files of a tree are bound, and no symlink there leads to the machine", async () => {
  await using served = tree();
  const bind = (path: string, target: string, readOnly = false): Bind => (
    {
      source: { server: served.server, isDirect: true, root: path.split("/").filter(Boolean) },
      target,
      readOnly,
    }
  );
  const making = "mkdir d && cp /bin/echo d/echo && echo one >d/file && ln -s /etc out && d/echo ran";
  assert.deepEqual(await runScript(making, { binds: [bind("/", "/src")], cwd: "/src" }), {
    code: 0,
    output: "ran\n",
  });
  const using = "echo two >>/file; cat /d/file; touch /d/x 2>/dev/null || echo read-only";
  assert.deepEqual(await runScript(using, { binds: [bind("/d", "/d", true), bind("/d/file", "/file")] }), {
    code: 0,
    output: "one\ntwo\nread-only\n",
  });
  const refused = (reason: RegExp, ...binds: Bind[]) => assert.rejects(runScript("", { binds }), reason);
  await refused(/Cannot bind \/out: Only a directory/, bind("/d", "/d"), bind("/out", "/out"));
  await refused(/Cannot bind \/missing/, bind("/missing", "/m"));
  await refused(/inside the bind at \/src/, bind("/", "/src"), bind("/d", "/src/out/x"));
  for (const target of ["/", "/dev/fd/3", "/proc/1", "/a/../b", "a"]) {
    await refused(/Cannot bind at/, bind("/d", target));
  }
});

sandboxTest("a command that cannot run ends as in a shell, with the reason", async () => {
  const ending = async (command: string, cwd?: string) => {
    const { code, reason } = await runScript("", { command: [command], cwd });
    return `${code} ${reason}`;
  };
  assert.match(await ending("no-such-program"), /^127 Cannot run no-such-program in the sandbox: ENOENT/);
  assert.match(await ending("/etc/passwd"), /^126 Cannot run \/etc\/passwd in the sandbox: EACCES/);
  assert.match(await ending("true", "/nowhere"), /Cannot enter \/nowhere/);
});

sandboxTest("a script without #! runs", async () => {
  const source = Deno.makeTempDirSync();
  try {
    Deno.writeTextFileSync(`${source}/script`, 'echo "$1"', { mode: 0o755 });
    const options = { command: ["./script", "a  b"], binds: [{ source, target: "/src" }] };
    assert.deepEqual(await runScript("", options), { code: 0, output: "a  b\n" });
  } finally {
    Deno.removeSync(source, { recursive: true });
  }
});

sandboxTest("background processes finish their output after the command has ended", async () => {
  const command = ["bash", "-c", "exec > >(last=$(tail -1); sleep .2; echo $last); seq 30000; exit 5"];
  assert.deepEqual(await runScript("", { command, graceMs: 60_000 }), { code: 5, output: "30000\n" });
});

sandboxTest("an alias leads to the working directory, unless its place is taken", async () => {
  await using served = tree();
  const binds = [{ source: { server: served.server, isDirect: true, root: [] }, target: "/a/src" }];
  for (const cwdAlias of ["/b/c", "/tmp/c", "/a", "/a/src/c", "/bin/c", "/dev/fd/c", "/b/../c", "c"]) {
    const { output } = await runScript(`readlink ${cwdAlias}`, { binds, cwdAlias });
    assert.equal(output, ["/b/c", "/tmp/c"].includes(cwdAlias) ? "/a/src\n" : "", cwdAlias);
  }
});

sandboxTest("signals reach the command, and no process outlives it", async () => {
  const sandbox = await startScript("trap 'echo caught; exit 3' INT; setsid sleep 1000 & echo ready; wait", {
    graceMs: 100,
  });
  await eventually(() => sandbox.output() !== "");
  const childrenOf = (pid: number) =>
    Deno.readTextFileSync(`/proc/${pid}/task/${pid}/children`).trim().split(" ").map(Number);
  const [sleeper] = childrenOf(childrenOf(childrenOf(sandbox.pid)[0])[0]);
  assert.ok(sleeper > 0 && exists(`/proc/${sleeper}`));
  sandbox.signal("SIGINT");
  const { code, reason } = await sandbox.exited;
  assert.deepEqual([code, sandbox.output()], [3, "ready\ncaught\n"]);
  assert.match(`${reason}`, /background processes were killed/);
  assert.ok(!exists(`/proc/${sleeper}`));

  const killed = await startScript("sleep 1000");
  killed.kill();
  assert.deepEqual(await killed.exited, { code: 137 });
});

async function inTerminal(...command: string[]) {
  const { master, slave, resize } = openTerminal({ rows: 10, columns: 20 });
  const stdio = [slave, slave, slave] as const;
  const sandbox = await startScript("", { command, stdio, hasTerminal: true, graceMs: 60_000 });
  c.close(slave);
  let seen = "";
  return {
    sandbox,
    resize,
    type: (text: string) => c.write(master, Buffer.from(text), text.length),
    async see(text: string) {
      for (const bytes = Buffer.alloc(100); !seen.includes(text);) {
        await readable(master);
        const count = c.read(master, bytes, bytes.length);
        assert.ok(count > 0, `The terminal closed without ${text}: ${seen}`);
        seen += bytes.toString("utf8", 0, count);
      }
    },
    [Symbol.dispose]: () => void c.close(master),
  };
}

sandboxTest("a terminal is the command's own: its size, its name and ^C work", async () => {
  const script = "trap 'stty size; exit 4' INT; tty; stty size </dev/tty; while :; do read line; done";
  using terminal = await inTerminal("sh", "-c", script);
  await terminal.see("/dev/console\r\n10 20");
  terminal.resize({ rows: 30, columns: 40 });
  terminal.type("\x03");
  await terminal.see("30 40");
  assert.deepEqual(await terminal.sandbox.exited, { code: 4 });
});

sandboxTest("background processes finish their output in a terminal too", async () => {
  const script = "exec > >(last=$(tail -1); sleep .2; echo $last); seq 30000; exit 5";
  using terminal = await inTerminal("bash", "-c", script);
  await terminal.see("30000");
  assert.deepEqual(await terminal.sandbox.exited, { code: 5 });
});

sandboxTest("^Z does not leave the command stopped, but SIGSTOP from outside does", async () => {
  using terminal = await inTerminal("sh", "-c", "echo ready; read a; echo got $a; read b");
  const { sandbox } = terminal;
  await terminal.see("ready");
  terminal.type("\x1a");
  await terminal.see("^Z");
  terminal.type("one\n");
  await terminal.see("got one");
  sandbox.signal("SIGSTOP");
  terminal.type("two\n");
  assert.equal(await within(1000, sandbox.exited), undefined);
  sandbox.signal("SIGCONT");
  assert.deepEqual(await sandbox.exited, { code: 0 });
});

sandboxTest("a shell in a terminal has job control", async () => {
  using terminal = await inTerminal("bash", "--norc");
  terminal.type("sh -c 'echo $((6 * 7)); read a; exit $a'\n");
  await terminal.see("42\r\n");
  terminal.type("\x1a");
  await terminal.see("Stopped");
  terminal.type("echo $((7 * 7)); fg; exit\n");
  await terminal.see("49\r\n");
  terminal.type("6\n");
  assert.deepEqual(await terminal.sandbox.exited, { code: 6 });
});

sandboxTest("a command above its limit on memory is killed, and its folders hold no more", async () => {
  const script = "head -c 9M /dev/zero >/tmp/x 2>/dev/null || echo full; x=$(yes | head -c 12M); sleep 1000";
  assert.deepEqual(await runScript(script, { limits: { memory: "8M" } }), {
    code: 137,
    reason: "The command reached its limit on memory (8M)",
    output: "full\n",
  });
});

Deno.test("a ban on user namespaces is explained by the setting that causes it", () => {
  const refusal = new NineError(Errno.EPERM, "Make a user namespace");
  const advice = (values: Record<string, string>) => `${withAdvice(refusal, (path) => values[path] ?? "")}`;
  assert.match(
    advice({ "/proc/sys/kernel/apparmor_restrict_unprivileged_userns": "1" }),
    /sudo sysctl kernel.apparmor_restrict_unprivileged_userns=0 \| sudo tee -a \/etc\/sysctl.d\//,
  );
  assert.match(advice({ "/proc/sys/user/max_user_namespaces": "0" }), /user.max_user_namespaces=15000/);
  assert.match(advice({}), /Docker/);
});

Deno.test("an image whose /home is a symlink gets a folder in its place", async () => {
  const image = Deno.realPathSync(Deno.makeTempDirSync());
  try {
    Deno.symlinkSync("/usr", `${image}/home`);
    const mounts = [{ source: "/scratch", target: "/home/ann", isDirectory: true, readOnly: false }];
    const words = await layoutArguments({ image, mounts, hidden: [], empty: "/empty" });
    assert.match(words.join(" "), /--dev \/dev --dir \/home --bind \/scratch \/home\/ann --remount-ro/);
  } finally {
    Deno.removeSync(image, { recursive: true });
  }
});
