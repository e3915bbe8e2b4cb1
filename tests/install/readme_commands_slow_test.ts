/**
 * Every command of the README, in the order in which a reader meets it: those of its sessions, of its `sh` blocks, and inside
 * its sentences. alpha and beta are network namespaces, and so are the hosts that `lux9 deploy` reaches through a real sshd.
 */
import assert from "node:assert/strict";
import { dirname } from "node:path";
import { fuseMissing } from "../../cli/mount/fuse_missing.ts";
import { quoteForSh } from "../../lib/text/shell_word.ts";
import { matches, SHOWN_INVITATION } from "../docs/masks.ts";
import { ROOT } from "../docs/page.ts";
import { sessionsOf } from "../docs/session.ts";
import { which } from "../interop/command.ts";
import { interopTest } from "../interop/interop_test_case.ts";
import { inFolder } from "../support/lux9_command.ts";
import { MOUNTS } from "../support/privileges.ts";
import { WASMTIME } from "../support/skip.ts";
import { scriptShell } from "./script_shell.ts";

interface ReadmeCommand {
  readonly command: string;
  readonly line: number;
  readonly host?: string;
  /** Only a session shows output. */
  readonly expected?: string;
}

/** For a command whose output the README does not show: a script that runs it as `$run`, and checks what the text promises. */
interface Promised {
  readonly script: string;
  readonly host?: string;
  readonly needs?: string;
}

const NOT_RUN: Readonly<Record<string, string>> = {
  "./lux9 test": "it would run this test",
  "lux9 init": "it asks questions, which tests/terminal/init_slow_test.ts answers",
  'npm install -g --prefix ~/.local --allow-git=root "git+file://$PWD"':
    "install_slow_test.ts runs this line",
};

const DEMO: Promised = { script: 'cd "$CHECKOUT"; run > ~/said; grep -q "All steps worked" ~/said' };

const PROMISED: Readonly<Record<string, Promised>> = {
  "./lux9 up --demo --detach": { script: '(cd "$CHECKOUT"; run); lux9 cat /data/notes/plan.md' },
  "./lux9 demo": DEMO,
  "deno task demo": DEMO,
  "lux9 open": {
    script: `[ -z "$(ss -Hltnp | grep -v sshd)" ]
      printf '#!/bin/sh\\necho "$1" > ~/link.new; mv ~/link.new ~/link\\n' > browser; chmod +x browser
      export BROWSER="$PWD/browser"; run
      until [ -e link ]; do sleep .1; done
      grep -q '#ticket=' link; curl -sf "$(cat link)" | grep -qi '<html'
      [ -z "$(ss -Hltnp | grep -Fv -e sshd -e 127.0.0.1: -e '[::1]:')" ]
      lux9 plan | grep -q 'No changes'`,
  },
  "lux9 open --off": {
    script:
      `run; for _ in $(seq 100); do [ -n "$(ss -Hltnp | grep -v sshd)" ] || exit 0; sleep .2; done; exit 1`,
  },
  "lux9 down": { script: "run; ! lux9 ls /" },
  "deno task start": {
    script: `(cd "$CHECKOUT"; run) > started 2>&1 &
      until grep -q 'serves your tree' started; do kill -0 $! || { cat started; exit 1; }; sleep .2; done
      [ -z "$(ss -Hltnp | grep -v sshd)" ]`,
  },
  "lux9 mount --with 9pfuse ~/tree": {
    script: "run; grep -q stamps ~/tree/data/notes/today.txt",
    needs: "9pfuse",
  },
  "lux9 umount ~/tree": { script: "run; [ ! -e ~/tree/data ]", needs: "9pfuse" },
  "lux9 up --detach": { script: "run; lux9 ls /", host: "beta" },
  "lux9 deploy ann@pi --name pi": { script: "run; lux9 mesh ping pi" },
  "echo 'hosts: [{host: bob@nas}, {host: cat@vps}]' > fleet.yaml": { script: "run" },
  "lux9 deploy fleet.yaml --dry-run": {
    script: "run > said; grep -q 'nas: would change' said; [ ! -e bob/.local ]",
  },
  "lux9 deploy fleet.yaml": { script: "run; lux9 mesh ping nas; lux9 mesh ping vps" },
  "lux9 mesh voters add pi nas vps": {
    script: `run; lux9 down; ssh ann@pi .local/bin/lux9 lock job -- true; lux9 up --detach`,
  },
  "lux9 vault add ~/Documents /media/usb": {
    script:
      `mkdir -p /media ~/Documents; mount -t tmpfs usb /media; mkdir /media/usb; echo first > ~/Documents/plan.md
      run > said; grep -o 'AGE-SECRET-KEY-[A-Z0-9]*' said > /media/paper-key; lux9 vault sync`,
  },
  "lux9 restore ~/Documents/plan.md": {
    script: `rm ~/Documents/plan.md
      while lux9 cat /vol/Documents/plan.md; do sleep .2; done
      run; grep -q first ~/Documents/plan.md; lux9 vault sync`,
  },
  "lux9 vault restore Documents /media/usb --to ~/new": {
    script: "run < /media/paper-key; grep -q first ~/new/plan.md",
    host: "gamma",
  },
};

/** Commands that need something which another node has just done. A reader types slower than that news travels. */
const WAITS_FOR_NEWS = /^lux9 (subscribe|lock)\b/;
const ATTEMPTS = 20;

const README = Deno.readTextFileSync(`${ROOT}/README.md`);

Deno.test("each command of the README shows its output, or has a check of what the text promises", () => {
  const unshown = commandsIn(README).filter(({ expected }) => expected === undefined);
  assert.deepEqual(
    new Set(unshown.map(({ command }) => command)),
    new Set([...Object.keys(PROMISED), ...Object.keys(NOT_RUN)]),
  );
});

const lacking = ["sshd", "ssh", "ip", "ss", "nft", "nsenter", "curl"].find((program) => !which(program));
const missing = lacking
  ? `needs ${lacking}`
  : [MOUNTS, WASMTIME].find((one) => !one.isThere())?.reason ?? fuseMissing();

interopTest("the README's commands work as it describes", missing, () =>
  inFolder(async (folder) => {
    await using hosts = scriptShell("hosts.sh", folder);
    const path = ["9pfuse", "curl"].flatMap((program) => which(program) ?? []).concat(Deno.execPath()).map(
      dirname,
    );

    /** alpha can be reached by all, and beta is behind a NAT. Each keeps its working directory from one command to the next. */
    function runOn(host: string, script: string): Promise<{ exit: number; printed: string }> {
      const home = host === "alpha" ? folder : `${folder}/${host}`;
      // `deno task` would first download the packages, and these hosts have no internet.
      const packages = quoteForSh(Deno.env.get("DENO_DIR") ?? `${ROOT}/.lux9/deno-dir`);
      const inHome = `mkdir -p "$HOME"; cd "$(cat ~/place 2>/dev/null || echo ~)"\n${script}`;
      return hosts.run(
        `DENO_DIR=${packages} HOME=${quoteForSh(home)} CHECKOUT=${quoteForSh(ROOT)} PATH="$PATH":${
          quoteForSh(path.join(":"))
        } ` +
          `${host === "alpha" ? "nsenter --net=/run/netns/box " : ""}sh -ec ${quoteForSh(inHome)}`,
      );
    }

    let invitation = "";
    for (const { command, line, host = "alpha", expected } of commandsIn(README)) {
      if (command in NOT_RUN) continue;
      const place = `README.md:${line}: ${command}`;
      if (expected === undefined) {
        const { script, host = "alpha", needs } = PROMISED[command];
        if (needs && !which(needs)) {
          console.log(`SKIP ${place}: needs ${needs}`);
          continue;
        }
        const { exit, printed } = await runOn(host, `cd; run() { ${command}; }\n${script}`);
        assert.equal(exit, 0, `${place}\n${printed}`);
        continue;
      }
      // A failure inside a list with && does not end the script by itself.
      const script = `{ ${command.replace(SHOWN_INVITATION, invitation)}; } || exit; pwd > ~/place`;
      let ran = await runOn(host, script);
      for (let left = ATTEMPTS; ran.exit !== 0 && WAITS_FOR_NEWS.test(command) && left > 0; left--) {
        ran = await runOn(host, `sleep 1; ${script}`);
      }
      assert.ok(ran.exit === 0 && matches(expected, ran.printed), `${place}\n${ran.printed}`);
      invitation = /lux9a[a-z2-7]{100,}/.exec(ran.printed)?.[0] ?? invitation;
    }
  }));

function commandsIn(markdown: string): ReadmeCommand[] {
  const found: ReadmeCommand[] = sessionsOf(markdown).flat();
  let block: string | undefined;
  for (const [i, text] of markdown.split("\n").entries()) {
    const line = i + 1;
    if (text.startsWith("```")) block = block === undefined ? text.slice(3) : undefined;
    else if (block === "sh") found.push({ command: text.replace(/ +# .*/, ""), line });
    else if (block === undefined) {
      const spans = [...text.matchAll(/`([^`]+)`/g)].map(([, span]) => span);
      for (const command of spans.filter((span) => /^((\.\/)?lux9|deno|npm) /.test(span))) {
        found.push({ command, line });
      }
    }
  }
  return found.sort((a, b) => a.line - b.line);
}
