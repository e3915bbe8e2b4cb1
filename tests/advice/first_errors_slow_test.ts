/** The errors that a newcomer is most likely to meet. The advice of each is cut out of the real message, and then followed. */
import assert from "node:assert/strict";
import { fuseMissing } from "../../cli/mount/fuse_missing.ts";
import { freePort } from "../../tools/test/free_port.ts";
import { ROOT } from "../docs/page.ts";
import { guard } from "../interop/guard.ts";
import { inFolder } from "../support/lux9_command.ts";
import { skipUnless, WASMTIME } from "../support/skip.ts";
import { until } from "../support/slowness.ts";

type Machine = "alpha" | "beta";

interface FirstError {
  readonly name: string;
  /** Default: alpha. */
  readonly on?: Machine;
  readonly before?: string;
  /** It must fail, unless `isWarning` is set. */
  readonly command: string;
  readonly isWarning?: boolean;
  /** Its groups are the advice in the message. */
  readonly advice: RegExp;
  /** What the user types, having read the advice. Default: exactly the advice. */
  follow?(...advice: string[]): string;
  /** Where the advice says to type it. Default: where the error was. */
  readonly followOn?: Machine;
  /** Succeeds if the user has got what they wanted. Default: `command` again. */
  readonly result?: string;
  readonly needs?: typeof WASMTIME;
}

const FUSE = { isThere: () => fuseMissing() === undefined, reason: "needs FUSE" };
/** Nobody outside this machine is asked. */
const SETTINGS = 'mesh: {listen: ["tcp!127.0.0.1!0"], discover: false}\n';
const CLEAN_UP = `grep -o " $1/[^ ]*" /proc/mounts | xargs -rn1 fusermount3 -uz
  for machine in alpha beta; do "$2/lux9" --home "$1/$machine/.local/share/lux9" down; done`;

/** Each row continues from the state that the earlier ones left. */
const ERRORS: readonly FirstError[] = [
  {
    name: "the status of a node that is not running",
    on: "beta",
    command: "lux9 status --short",
    advice: /not running: (lux9 .*)/,
  },
  {
    name: "any other command without a node",
    command: "lux9 ls /",
    advice: /start the server \((lux9 up)\)/,
    follow: (up) =>
      `${up} > said 2>&1 & until grep -q 'serves your tree' said; do kill -0 $!; sleep .1; done`,
  },
  {
    name: "a second start",
    command: "lux9 up --demo --detach",
    advice: /stop it with (lux9 [^,]*),/,
  },
  {
    name: "a command of another tool",
    command: "lux9 web",
    advice: /try (lux9 .*)/,
    result: "lux9 cat /status | grep -q '^http ' && lux9 open --off",
  },
  {
    name: "a link without a listener",
    command: "lux9 share-link /data/README.txt",
    advice: /add (http: .*) to (\S+), and run (lux9 apply)/,
    follow: (setting, file, apply) =>
      `echo '${setting.replace("8090", `${freePort()}`)}' >> ${file}; ${apply}`,
  },
  {
    name: "a file of the machine in place of one of the tree",
    before: "mkdir docs; echo hello > docs/a.md",
    command: "lux9 cat ~/docs/a.md",
    advice: /or (lux9 serve) adds its folder/,
    follow: (serve) => `${serve} ~/docs /docs`,
  },
  {
    name: "a mistyped path",
    command: "lux9 cat /data/notes/plans.md",
    advice: /see (lux9 .*)/,
    follow: (ls) => `${ls} | grep -x plan.md`,
    result: "lux9 cat /data/notes/plan.md",
  },
  {
    name: "copying a folder",
    command: "lux9 put docs /data/",
    advice: /add (-\w+) to copy/,
    follow: (flag) => `lux9 put ${flag} docs /data/`,
    result: "lux9 cat /data/docs/a.md",
  },
  {
    name: "copying into a missing folder",
    command: "lux9 put docs/a.md /data/new/deep/a.md",
    advice: /create it with (lux9 .*)/,
  },
  {
    name: "a file at the root of the tree",
    command: "lux9 put docs/a.md /a.md",
    advice: /use a folder that (lux9 .*) lists/,
    follow: (ls) => `${ls} | grep /data`,
    result: "lux9 put docs/a.md /data/a.md",
  },
  {
    name: "a translator that does not exist",
    command: "lux9 cat /x/markdown/data/a.md",
    advice: /"(lux9 [^"]*)" lists them/,
    follow: (ls) => `${ls} | grep md2html`,
    result: "lux9 cat /x/md2html/data/a.md",
    needs: WASMTIME,
  },
  {
    name: "the history of a file that the node does not have",
    before: "mkdir plain; echo text > plain/b.md",
    command: "lux9 history plain/b.md",
    advice: /(lux9 folder add)\b/,
    follow: (add) => `${add} plain`,
  },
  {
    name: "a missing mount point",
    command: "lux9 mount ~/tree",
    advice: /make it with (mkdir .*)/,
    needs: FUSE,
  },
  {
    name: "mounting twice",
    command: "lux9 mount ~/tree",
    advice: /unmount it first with (lux9 umount)/,
    follow: (umount) => `${umount} ~/tree`,
    needs: FUSE,
  },
  {
    name: "unmounting from inside the mount",
    command: "cd ~/tree/data && lux9 umount ~/tree",
    advice: /or pass (--\w+)/,
    follow: (flag) => `cd ~/tree/data && lux9 umount ${flag} ~/tree`,
    result: "[ ! -e ~/tree/data ]",
    needs: FUSE,
  },
  {
    name: "inviting without a mesh",
    command: "lux9 invite > ../invitation",
    advice: /(lux9 mesh init NAME) founds one/,
    follow: (init) => `${init.replace("NAME", "lab")} --name alpha`,
  },
  {
    name: "another node's folder without a mesh",
    on: "beta",
    command: "lux9 mount alpha:/project ~/project",
    advice: /(lux9 join INVITATION) joins one/,
    follow: (join) => `${join.replace("INVITATION", '"$(cat ../invitation)"')} --name beta`,
    result: "lux9 ls /n/alpha",
  },
  {
    name: "allowing a folder of the machine",
    before: "mkdir photos; echo cat > photos/c.jpg",
    command: "lux9 mesh allow beta ~/photos",
    isWarning: true,
    advice: /To serve this machine's folder there: (lux9 .*)/,
    result: 'XDG_DATA_HOME=~/../beta/.local/share lux9 cat "/n/alpha$HOME/photos/c.jpg"',
  },
  {
    name: "a path that the other node has not allowed",
    on: "beta",
    command: "lux9 mount --dry-run alpha:/docs ~/mounted",
    before: "mkdir mounted",
    advice: /tree has that path, run there: (lux9 .*)/,
    followOn: "alpha",
    needs: FUSE,
  },
  {
    name: "a folder that the other node does not serve",
    on: "beta",
    command: "lux9 mount alpha:/project ~/project",
    advice: /any other folder, run there: (lux9 .*)/,
    follow: (serve) => `mkdir project; ${serve.replace("FOLDER", "project")}`,
    followOn: "alpha",
    result:
      "lux9 mount alpha:/project ~/project 2> said && grep -q 'lux9 mesh allow beta /project --write' said",
    needs: FUSE,
  },
  {
    name: "a write through a mount of a read-only export",
    on: "beta",
    command: "touch project/new || { lux9 why project/new; false; }",
    advice: /run on the node that exports it: (lux9 .*)/,
    followOn: "alpha",
    needs: FUSE,
  },
  {
    name: "a write by a command, where the export has other rights too",
    on: "beta",
    before: "XDG_DATA_HOME=~/../alpha/.local/share lux9 mesh allow beta /data --compute",
    command: "echo hello | lux9 put - /n/alpha/data/from-beta",
    advice: /run on the node that exports it: (lux9 mesh allow beta \/data .*--compute)/,
    followOn: "alpha",
  },
];

Deno.test("the advice of a newcomer's first errors works at the moment when it is given", (t) =>
  inFolder(async (folder) => {
    for (const machine of ["alpha", "beta"]) {
      Deno.mkdirSync(`${folder}/${machine}/.local/share/lux9`, { recursive: true, mode: 0o700 });
      Deno.writeTextFileSync(`${folder}/${machine}/.local/share/lux9/lux9.yaml`, SETTINGS);
    }
    await using stack = new AsyncDisposableStack();
    stack.use(guard(CLEAN_UP, folder, ROOT));
    stack.defer(async () => {
      await new Deno.Command("sh", { args: ["-c", CLEAN_UP, "sh", folder, ROOT] }).output();
    });

    /** A file takes the output, because a pipe would stay open as long as a node that the script has started. */
    async function type(machine: Machine, script: string): Promise<{ code: number; said: string }> {
      const home = `${folder}/${machine}`;
      const { code } = await new Deno.Command("sh", {
        args: ["-ec", `exec > ../output 2>&1\n${script}`],
        cwd: home,
        env: { HOME: home, XDG_DATA_HOME: "", BROWSER: "true", PATH: `${ROOT}:${Deno.env.get("PATH")}` },
        stdin: "null",
      }).spawn().status;
      return { code, said: Deno.readTextFileSync(`${folder}/output`) };
    }
    async function succeeds(machine: Machine, script: string): Promise<void> {
      const { code, said } = await type(machine, script);
      assert.equal(code, 0, `${machine}$ ${script}\n${said}`);
    }

    for (const error of ERRORS) {
      const { name, on = "alpha", command, follow = (advice: string) => advice } = error;
      if (error.needs && !skipUnless(name, error.needs)) continue;
      await t.step(name, async () => {
        if (error.before) await succeeds(on, error.before);
        const { code, said } = await type(on, command);
        assert.equal(code === 0, error.isWarning === true, said);
        const [, ...advice] = error.advice.exec(said) ?? assert.fail(`No advice in: ${said}`);
        await succeeds(error.followOn ?? on, follow(...advice));
        // A node that has just joined needs a moment to connect.
        if (error.result?.startsWith("lux9 ls /n/")) {
          await until("the nodes connect", async () => (await type(on, error.result!)).code === 0, 30_000);
        } else await succeeds(on, error.result ?? command);
      });
    }
  }));
