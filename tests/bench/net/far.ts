/** Files below `/n` through a mount, next to sshfs, at 50 ms and 20 Mbit/s. The link stays slow, so this part comes last. */
import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { run } from "../../interop/command.ts";
import { makeFar } from "../far_link.ts";
import { median } from "../report.ts";
import type { Row } from "../servers/row.ts";
import { outputOf, type Pair } from "./pair.ts";
import { ninepfuseMissing } from "../../interop/ninepfuse.ts";
import { pause } from "../../../lib/async/pause.ts";

const ROUNDS_MAX = 3;
/** Inode numbers and owners differ between mounts, and git would read every file. */
const GIT =
  "GIT_OPTIONAL_LOCKS=0 git -c core.checkStat=minimal -c core.trustctime=false --git-dir=git/.git --work-tree=git";
const STATUS = `${GIT} status --porcelain`;
/** One object for each source, and all are up to date. */
const MAKEFILE = "all: $(patsubst %.c,%.o,$(wildcard */*.c))\n%.o: %.c\n\tcp $< $@\n";

interface Work {
  readonly what: string;
  /** $1 is the archive. */
  readonly script: string;
  /** The speed as a multiple of sshfs's, without and with `--allow-stale`. */
  readonly target?: number;
  readonly staleTarget?: number;
  /** It repeats the work before it, after this pause. */
  readonly pauseMs?: number;
}

const again = (name: string, script: string): Work => ({
  what: `the same ${name} 5 s later`,
  script,
  pauseMs: 5000,
});
const MAKE = "make --no-print-directory -C make";
const GREP = "grep -rc needle grep | sort";
/** The groups that `--work` chooses from. */
const WORKS: Record<string, readonly Work[]> = {
  ls: [{ what: "ls -lR of 200 files in 10 folders", script: "ls -lR small | wc -l", target: 1.2 }],
  cat: [{ what: "cat of 20 files of 4 kB", script: "cat cat/0/* | cksum", target: 1.5 }],
  git: [
    { what: "git status of 100 files", script: STATUS, target: 1.7, staleTarget: 3 },
    { ...again("git status", STATUS), target: 0.7, staleTarget: 8 },
  ],
  make: [{ what: "make with nothing to do, 20 sources", script: MAKE }, again("make", MAKE)],
  grep: [{ what: "grep -r of 200 files", script: GREP }, again("grep", GREP)],
  tar: [{
    what: "tar -x of 30 files",
    script: 'tar -C tar --no-same-owner --no-same-permissions -xf "$1"',
    target: 1,
  }],
  large: [{ what: "cat of 10 MB", script: "cat large | cksum", target: 0.9 }],
};
/** The mounts of Lux9 that `--client` chooses from, with their options. */
const CLIENTS: Record<string, readonly string[]> = {
  "fuse": [],
  "9pfuse": ["--with", "9pfuse"],
  "fuse-stale": ["--allow-stale"],
  "9pfuse-stale": ["--with", "9pfuse", "--allow-stale"],
};

/** The names of works and of clients. Undefined stands for all. */
export interface Choice {
  readonly work?: readonly string[] | undefined;
  readonly client?: readonly string[] | undefined;
}

function chosen<T>(all: Record<string, T>, flag: string, names: readonly string[] = Object.keys(all)): T[] {
  return names.map((name) => {
    assert(Object.hasOwn(all, name), `${flag} ${name}: choose from ${Object.keys(all).join(", ")}`);
    return all[name];
  });
}

export async function measure(
  { alpha, beta, folder, on, lux9, ssh }: Pair,
  rounds: number,
  choice: Choice,
): Promise<Row[]> {
  const works = chosen(WORKS, "--work", choice.work).flat();
  const clients = chosen(CLIENTS, "--client", choice.client).filter((options) =>
    !options.includes("9pfuse") || !ninepfuseMissing()
  );
  const served = `${folder}/far`;
  // The first mount point is for sshfs, and the others are for the clients.
  const mounts = Array.from({ length: 1 + clients.length }, (_, i) => `${folder}/far-mount-${i}`);
  const count = Math.min(rounds, ROUNDS_MAX);
  const model = `${folder}/far-model`;
  const workIn = (top: string, script: string) =>
    outputOf(["env", "-C", top, "sh", "-c", script, "sh", `${model}.tar`]);
  writeFiles(model);
  await workIn(
    model,
    `find . -type f -exec touch -d 2020-02-02 {} +; ${MAKE}; tar -C packed -cf "$1" 0 1
    cd git; git init -q --template=; git add .; git -c user.name=a -c user.email=a@example.org commit -qm one; echo >>3/3`,
  );
  // Each client reads files that no cache has, in each round.
  await Deno.mkdir(served);
  for (let copy = 0; copy < count * mounts.length; copy++) {
    await outputOf(["cp", "-a", model, `${served}/${copy}`]);
  }
  await beta.run("serve", served, "/far");
  await beta.run("mesh", "allow", "alpha", "/far", "--write");
  await makeFar(alpha.lab.network);
  await using stack = new AsyncDisposableStack();
  for (const mount of mounts) {
    await Deno.mkdir(mount);
    stack.defer(async () => void await run("fusermount3", ["-uz", mount]));
  }
  const command = ssh();
  const host = command.pop();
  const sshfs = ["sshfs", "-o", `ssh_command=${command.join(" ")}`, `${host}:${served}`, mounts[0]];
  await outputOf(on(alpha, "sh", "-c", '"$@" >/dev/null 2>&1', "sh", ...sshfs));
  for (const [i, options] of clients.entries()) {
    await outputOf(lux9(alpha, "mount", ...options, mounts[i + 1]));
  }

  const seconds = works.map(() => mounts.map((): number[] => []));
  for (let copy = 0; copy < count * mounts.length; copy++) {
    const client = copy % mounts.length;
    const top = `${mounts[client]}${client === 0 ? "" : "/n/beta/far"}/${copy}`;
    for (const [row, { script, pauseMs }] of works.entries()) {
      const expected = await workIn(model, script);
      // The stat makes the connection before the clock starts.
      await (pauseMs ? pause(pauseMs) : Deno.stat(top));
      const began = performance.now();
      assert.equal(await workIn(top, script), expected);
      seconds[row][client].push((performance.now() - began) / 1000);
    }
    await outputOf(["diff", "-r", `${model}/tar`, `${served}/${copy}/tar`]);
  }
  return works.flatMap((work, row) => {
    const [sshfs, ...own] = seconds[row].map(median);
    const results = clients.map((options, i) => ({ options, seconds: own[i] }));
    return [false, true].flatMap((allowsStale) => rowOf(work, allowsStale, results, sshfs) ?? []);
  });
}

/** The row of the mounts with `--allow-stale`, or of those without. Undefined if there are none. */
function rowOf(
  work: Work,
  allowsStale: boolean,
  all: readonly { readonly options: readonly string[]; readonly seconds: number }[],
  sshfs: number,
): Row | undefined {
  const results = all.filter(({ options }) => options.includes("--allow-stale") === allowsStale);
  if (results.length === 0) return undefined;
  const target = allowsStale ? work.staleTarget ?? work.target : work.target;
  const texts = results.map(({ options, seconds }) =>
    `${options.includes("9pfuse") ? "9pfuse" : "lux9 mount"}: ${seconds.toFixed(2)} s`
  );
  return {
    what: `/n at 50 ms and 20 Mbit/s${allowsStale ? ", --allow-stale" : ""}: ${work.what}`,
    lux9: texts.join("; "),
    beside: `sshfs: ${sshfs.toFixed(2)} s`,
    ...target &&
      {
        target: {
          text: `${target} of its speed`,
          isMet: results.every(({ seconds }) => sshfs / seconds >= target),
        },
      },
  };
}

function writeFiles(top: string): void {
  const trees = [["small", 10, 200], ["cat", 1, 20], ["git", 10, 100], ["make", 2, 20], ["grep", 10, 200], [
    "packed",
    2,
    30,
  ]] as const;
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
