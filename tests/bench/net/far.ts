/** Files below `/n` through a mount, next to sshfs, at 50 ms and 20 Mbit/s. The link stays slow, so this part comes last. */
import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { run } from "../../interop/command.ts";
import { makeFar } from "../far_link.ts";
import { median } from "../report.ts";
import type { Row } from "../servers/row.ts";
import { outputOf, type Pair } from "./pair.ts";

const ROUNDS_MAX = 3;
const WORKS = {
  "ls -lR of 200 files in 10 folders": "ls -lR small | wc -l",
  "cat of 20 files of 4 kB": "cat small/0/* | cksum",
  "cat of 10 MB": "cat large | cksum",
};

export async function measure({ alpha, beta, folder, on, lux9, ssh }: Pair, rounds: number): Promise<Row[]> {
  const [served, ...mounts] = ["far", "far-lux9", "far-sshfs"].map((name) => `${folder}/${name}`);
  const count = Math.min(rounds, ROUNDS_MAX);
  // Each round reads files that no cache has.
  for (let round = 0; round < count; round++) writeFiles(`${served}/${round}`);
  await beta.run("put", "-r", served, "/data/far");
  await beta.run("mesh", "allow", "alpha", "/data");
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

  const rows: Row[] = [];
  for (const [what, script] of Object.entries(WORKS)) {
    const seconds: number[][] = [[], []];
    for (let round = 0; round < count; round++) {
      const workIn = (top: string) => outputOf(["env", "-C", `${top}/${round}`, "sh", "-c", script]);
      const expected = await workIn(served);
      for (const [i, top] of [`${mounts[0]}/n/beta/data/far`, mounts[1]].entries()) {
        const began = performance.now();
        assert.equal(await workIn(top), expected);
        seconds[i].push((performance.now() - began) / 1000);
      }
    }
    const [own, other] = seconds.map(median);
    rows.push({
      what: `/n at 50 ms and 20 Mbit/s: ${what}`,
      ...{ lux9: `${own.toFixed(1)} s`, beside: `sshfs: ${other.toFixed(1)} s` },
      target: { text: "no slower", isMet: own <= other },
    });
  }
  return rows;
}

function writeFiles(top: string): void {
  for (let i = 0; i < 200; i++) {
    Deno.mkdirSync(`${top}/small/${i % 10}`, { recursive: true });
    Deno.writeFileSync(`${top}/small/${i % 10}/${i}`, randomBytes(4000));
  }
  Deno.writeFileSync(`${top}/large`, randomBytes(10_000_000));
}
