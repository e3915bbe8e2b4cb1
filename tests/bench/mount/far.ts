/** A mount of another node's folder, next to sshfs, at 50 ms and 20 Mbit/s. It needs root. */
import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { parseArgs } from "node:util";
import { pause } from "../../../lib/async/pause.ts";
import { mustRun, run } from "../../interop/command.ts";
import { Lab } from "../../mesh/lab.ts";
import { startSshd } from "../../net/sshd.ts";
import { bundledLauncher } from "../bundled_launcher.ts";
import { makeFar } from "../far_link.ts";
import { inTurn, publish, Samples } from "../report.ts";

/** Inode numbers and owners differ between mounts, and git would read every file. */
const GIT =
  "GIT_OPTIONAL_LOCKS=0 git -c core.checkStat=minimal -c core.trustctime=false --git-dir=git/.git --work-tree=git";
const STATUS = `${GIT} status --porcelain`;
/** One object for each source, and all are up to date. */
const MAKEFILE = "all: $(patsubst %.c,%.o,$(wildcard */*.c))\n%.o: %.c\n\tcp $< $@\n";

const MAKE = "make --no-print-directory -C make";

interface Work {
  readonly what: string;
  /** $1 is the archive. */
  readonly script: string;
  /** It repeats the work before it, after this pause. */
  readonly pauseMs?: number;
}

const WORKS: readonly Work[] = [
  { what: "`ls -lR` of 200 files in 10 folders", script: "ls -lR small | wc -l" },
  { what: "`git status` of 100 files", script: STATUS },
  { what: "the same `git status` 5 s later", script: STATUS, pauseMs: 5000 },
  { what: "`make` of 20 sources, with nothing to do", script: MAKE },
  { what: "the same `make` 5 s later", script: MAKE, pauseMs: 5000 },
  { what: "`grep -r` of 200 files", script: "grep -rc needle grep | sort" },
  { what: "`tar -x` of 30 files", script: 'tar -C tar --no-same-owner --no-same-permissions -xf "$1"' },
  { what: "`cat` of 10 MB", script: "cat large | cksum" },
];

const { values } = parseArgs({ options: { rounds: { type: "string", default: "3" } } });

await using lab = await Lab.start(["alpha", "beta"], { launcher: await bundledLauncher() });
const { network, nodes: [alpha, beta] } = lab;
const served = `${network.folder}/served`;
const model = `${network.folder}/model`;
await alpha.run("mesh", "init", "lab", "--name", "alpha");
await beta.run("join", (await alpha.run("invite")).trim(), "--name", "beta");
await lab.allMeet();
await using sshd = await startSshd(network.folder, `${network.address("beta")}:22`, network.on("beta"));

/** Each mounts beta's folder on alpha. */
const CLIENTS: Record<string, (at: string) => Promise<unknown>> = {
  "Lux9": (at) => alpha.run("mount", "beta:/far", at),
  "with `--allow-stale`": (at) => alpha.run("mount", "--allow-stale", "beta:/far", at),
  sshfs(at) {
    const [program, ...words] = network.on("alpha");
    const ssh = `ssh_command=ssh ${sshd.options.join(" ")}`;
    const sshfs = ["sshfs", "-o", ssh, `${network.address("beta")}:${served}`, at];
    return mustRun(program, [...words, "sh", "-c", '"$@" >/dev/null 2>&1', "sh", ...sshfs]);
  },
};
const clients = Object.keys(CLIENTS).map((name, i) => ({ name, at: `${network.folder}/mount-${i}` }));
const turns = Array.from({ length: Number(values.rounds) }, (_, round) => inTurn(clients, round)).flat();

writeFiles(model);
await workIn(
  model,
  `find . -type f -exec touch -d 2020-02-02 {} +; ${MAKE}; tar -C packed -cf "$1" 0 1
  cd git; git init -q --template=; git add .; git -c user.name=a -c user.email=a@example.org commit -qm one; echo >>3/3`,
);
// Each turn reads files that no cache has.
await Deno.mkdir(served);
for (const turn of turns.keys()) await mustRun("cp", ["-a", model, `${served}/${turn}`]);
await beta.run("serve", served, "/far", "--allow", "alpha", "--write");
await makeFar(network);
await using mounts = new AsyncDisposableStack();
for (const { name, at } of clients) {
  await Deno.mkdir(at);
  mounts.defer(async () => void await run("fusermount3", ["-uz", at]));
  await CLIENTS[name](at);
}

const samples = new Samples(Object.keys(CLIENTS));
for (const [turn, { name, at }] of turns.entries()) {
  const top = `${at}/${turn}`;
  for (const { what, script, pauseMs } of WORKS) {
    const expected = await workIn(model, script);
    // The stat makes the connection before the clock starts.
    await (pauseMs ? pause(pauseMs) : Deno.stat(top));
    await samples.time(what, name, async () => assert.equal(await workIn(top, script), expected));
  }
  await mustRun("diff", ["-r", `${model}/tar`, `${served}/${turn}/tar`]);
}
await publish("bench far", samples.table("seconds"));

function workIn(top: string, script: string): Promise<string> {
  return mustRun("env", ["-C", top, "sh", "-c", script, "sh", `${model}.tar`]);
}

function writeFiles(top: string): void {
  const trees = [
    ["small", 10, 200],
    ["git", 10, 100],
    ["make", 2, 20],
    ["grep", 10, 200],
    ["packed", 2, 30],
  ] as const;
  for (const [name, folders, files] of trees) {
    for (let i = 0; i < files; i++) {
      Deno.mkdirSync(`${top}/${name}/${i % folders}`, { recursive: true });
      Deno.writeFileSync(
        `${top}/${name}/${i % folders}/${i}${name === "make" ? ".c" : ""}`,
        randomBytes(4000),
      );
    }
  }
  Deno.writeTextFileSync(`${top}/make/Makefile`, MAKEFILE);
  Deno.mkdirSync(`${top}/tar`);
  Deno.writeFileSync(`${top}/large`, randomBytes(10_000_000));
}
