/** `lux9 cpu` next to `ssh HOST CMD`, and next to ssh with the caller's folder mounted by sshfs. */
import { run } from "../../interop/command.ts";
import { Background } from "../../net/background.ts";
import { startSshd } from "../../net/sshd.ts";
import { until } from "../../support/slowness.ts";
import { median } from "../report.ts";
import type { Row } from "../servers/row.ts";
import { outputOf, type Pair } from "./pair.ts";

const FILES = 1000;
const HEADERS = 8;
const STARTS_A_ROUND = 4;
const BUILD_ROUNDS_MAX = 3;
const MAKE = ["make", "-s", "-j2"];

export async function measure(pair: Pair, rounds: number): Promise<Row[]> {
  const { alpha, beta, folder, on, lux9, ssh } = pair;
  const [projects, mounted, keys] = ["projects", "mounted", "alpha-ssh"].map((name) => `${folder}/${name}`);
  for (const path of [projects, mounted, keys]) await Deno.mkdir(path);
  await beta.run("mesh", "allow", "alpha", "--cpu");
  const cpuIn = (cwd: string, ...command: string[]) => [
    "env",
    "-C",
    cwd,
    ...lux9(alpha, "cpu", "beta", "--", ...command),
  ];

  const starts: number[][] = [[], []];
  for (let round = 0; round <= rounds * STARTS_A_ROUND; round++) {
    const times = [await msOf(cpuIn(projects, "true")), await msOf(ssh("true"))];
    if (round > 0) times.forEach((ms, i) => starts[i].push(ms));
  }

  // sshfs is mounted beforehand, so its login is not counted.
  const address = alpha.lab.network.address("alpha");
  await using sshd = await startSshd(keys, `${address}:22`, on(alpha));
  const login = ["-o", `ssh_command=ssh ${sshd.options.join(" ")}`];
  await using _sshfs = new Background(on(beta, "sshfs", "-f", ...login, `${address}:${projects}`, mounted));
  await until("sshfs has mounted", async () => (await run("mountpoint", ["-q", mounted])).code === 0, 20_000);
  const builds: number[][] = [[], []];
  try {
    for (let round = 0; round < Math.min(rounds, BUILD_ROUNDS_MAX); round++) {
      builds[0].push(await msOf(cpuIn(writeProject(`${projects}/cpu${round}`), ...MAKE)));
      writeProject(`${projects}/ssh${round}`);
      builds[1].push(await msOf(ssh(...MAKE, "-C", `${mounted}/ssh${round}`)));
    }
  } finally {
    await run("fusermount3", ["-uz", mounted]);
  }

  const [start, sshStart, build, sshBuild] = [...starts, ...builds].map(median);
  return [{
    what: "cpu beta -- true, with the working directory",
    lux9: `${start.toFixed(0)} ms`,
    beside: `ssh: ${sshStart.toFixed(0)} ms`,
    target: { text: "no slower", isMet: start <= sshStart },
  }, {
    what: `cpu: make -j2 of ${FILES} C files`,
    lux9: `${(build / 1000).toFixed(1)} s`,
    beside: `ssh with sshfs: ${(sshBuild / 1000).toFixed(1)} s`,
    target: { text: "faster", isMet: build < sshBuild },
  }];
}

async function msOf(words: readonly string[]): Promise<number> {
  const began = performance.now();
  await outputOf(words);
  return performance.now() - began;
}

/** Small sources that share some headers, and a Makefile that links them and runs the result. */
function writeProject(folder: string): string {
  Deno.mkdirSync(`${folder}/include`, { recursive: true });
  const write = (name: string, text: string) => Deno.writeTextFileSync(`${folder}/${name}`, text);
  let includes = "";
  for (let i = 0; i < HEADERS; i++) {
    write(`include/h${i}.h`, `#define VALUE${i} ${i}\n`);
    includes += `#include "h${i}.h"\n`;
  }
  for (let i = 1; i < FILES; i++) {
    write(`f${i}.c`, `${includes}int f${i}(int x) { return x * ${i} + VALUE1; }\n`);
  }
  write("main.c", "int f1(int);\nint main(void) { return f1(-1); }\n");
  write(
    "Makefile",
    "CFLAGS = -Iinclude\nprogram: $(patsubst %.c,%.o,$(wildcard *.c))\n\t$(CC) -o $@ $^\n\t./$@\n",
  );
  return folder;
}
