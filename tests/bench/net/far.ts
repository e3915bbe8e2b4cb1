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
/** `target` is the speed as a multiple of sshfs's. $1 is the archive. */
const WORKS = [
  { what: "ls -lR of 200 files in 10 folders", script: "ls -lR small | wc -l", target: 1.2 },
  { what: "cat of 20 files of 4 kB", script: "cat cat/0/* | cksum", target: 1.5 },
  { what: "git status of 100 files", script: `${GIT} status --porcelain`, target: 1.7 },
  { what: "the same 5 s later", script: `${GIT} status --porcelain`, target: 0.7, pauseMs: 5000 },
  {
    what: "tar -x of 30 files",
    script: 'tar -C tar --no-same-owner --no-same-permissions -xf "$1"',
    target: 1,
  },
  { what: "cat of 10 MB", script: "cat large | cksum", target: 0.9 },
];

export async function measure({ alpha, beta, folder, on, lux9, ssh }: Pair, rounds: number): Promise<Row[]> {
  const [served, ...mounts] = ["far", "far-lux9", "far-sshfs", "far-9pfuse"].map((name) =>
    `${folder}/${name}`
  );
  const count = Math.min(rounds, ROUNDS_MAX);
  const clients = ["sshfs", "lux9 mount", ...ninepfuseMissing() ? [] : ["9pfuse"]];
  const model = `${folder}/far-model`;
  const workIn = (top: string, script: string) =>
    outputOf(["env", "-C", top, "sh", "-c", script, "sh", `${model}.tar`]);
  writeFiles(model);
  await workIn(
    model,
    `find . -type f -exec touch -d 2020-02-02 {} +; tar -C packed -cf "$1" 0 1
    cd git; git init -q --template=; git add .; git -c user.name=a -c user.email=a@example.org commit -qm one; echo >>3/3`,
  );
  // Each client reads files that no cache has, in each round.
  await Deno.mkdir(served);
  for (let copy = 0; copy < count * clients.length; copy++) {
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
  await outputOf(lux9(alpha, "mount", mounts[0]));
  const sshfs = ["sshfs", "-o", `ssh_command=${command.join(" ")}`, `${host}:${served}`, mounts[1]];
  await outputOf(on(alpha, "sh", "-c", '"$@" >/dev/null 2>&1', "sh", ...sshfs));
  if (clients.includes("9pfuse")) await outputOf(lux9(alpha, "mount", "--with", "9pfuse", mounts[2]));
  const tops = [mounts[1], `${mounts[0]}/n/beta/far`, `${mounts[2]}/n/beta/far`];

  const seconds = WORKS.map(() => clients.map((): number[] => []));
  for (let copy = 0; copy < count * clients.length; copy++) {
    const client = copy % clients.length;
    const top = `${tops[client]}/${copy}`;
    for (const [row, { script, pauseMs }] of WORKS.entries()) {
      const expected = await workIn(model, script);
      // The stat makes the connection before the clock starts.
      await (pauseMs ? pause(pauseMs) : Deno.stat(top));
      const began = performance.now();
      assert.equal(await workIn(top, script), expected);
      seconds[row][client].push((performance.now() - began) / 1000);
    }
    await outputOf(["diff", "-r", `${model}/packed`, `${served}/${copy}/tar`]);
  }
  return WORKS.map(({ what, target }, row) => {
    const [sshfs, ...own] = seconds[row].map(median);
    return {
      what: `/n at 50 ms and 20 Mbit/s: ${what}`,
      lux9: own.map((time, i) => `${clients[i + 1]}: ${time.toFixed(2)} s`).join("; "),
      beside: `sshfs: ${sshfs.toFixed(2)} s`,
      target: { text: `${target} of its speed`, isMet: own.every((time) => sshfs / time >= target) },
    };
  });
}

function writeFiles(top: string): void {
  for (
    const [name, folders, files] of [["small", 10, 200], ["cat", 1, 20], ["git", 10, 100], [
      "packed",
      2,
      30,
    ]] as const
  ) {
    for (let i = 0; i < files; i++) {
      Deno.mkdirSync(`${top}/${name}/${i % folders}`, { recursive: true });
      Deno.writeFileSync(`${top}/${name}/${i % folders}/${i}`, randomBytes(4000));
    }
  }
  Deno.mkdirSync(`${top}/tar`);
  Deno.writeFileSync(`${top}/large`, randomBytes(10_000_000));
}
