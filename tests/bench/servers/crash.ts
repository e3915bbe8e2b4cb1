/** From `kill -9` of a server to its next answer: under the node, with a spare, and the same module under runit. */
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { Tree } from "../../../9p/mod.ts";
import { STABLE_MS } from "../../../lib/supervisor/step.ts";
import { which } from "../../interop/command.ts";
import { median } from "../report.ts";
import { startCounters } from "./counters.ts";
import type { Row } from "./row.ts";

const SPARE_MS_MAX = 20;
const ANSWER_MS_MAX = 20_000;

interface Subject {
  pid(): Promise<number>;
  ask(): Promise<unknown>;
}

export async function measure({ rounds }: { readonly rounds: number }): Promise<Row[]> {
  await using node = await startCounters({ plain: {}, spare: { spare: true } });
  await using runit = await underRunit(node.home);
  const subjects: Subject[] = ["plain", "spare"].map((name) => ({
    pid: async () => (await node.status(name)).pid,
    ask: () => node.tree.readFile(`/${name}/count`),
  }));
  if (runit) subjects.push(runit);
  const figures: number[][] = subjects.map(() => []);
  // The first round fills Deno's caches.
  for (let round = 0; round <= rounds; round++) {
    for (const [i, subject] of subjects.entries()) {
      // Both supervisors delay the restart of a process that has not run for long.
      await sleep(STABLE_MS / subjects.length + 100);
      await answered(subject);
      const pid = await subject.pid();
      const began = performance.now();
      Deno.kill(pid, "SIGKILL");
      await answered(subject);
      figures[i].push(performance.now() - began);
      if (await subject.pid() === pid) throw new Error("The process that was killed has answered");
    }
  }
  const [plain, spare, peer] = figures.map((all) => median(all.slice(1)));
  const beside = runit && `runit: ${peer.toFixed(0)} ms`;
  return [{
    what: "`kill -9` to the next answer",
    lux9: `${plain.toFixed(0)} ms`,
    beside,
    target: runit && { text: "ahead of runit", isMet: plain < peer },
  }, {
    what: "the same with a spare",
    lux9: `${spare.toFixed(1)} ms`,
    beside,
    target: { text: `≤ ${SPARE_MS_MAX} ms`, isMet: spare <= SPARE_MS_MAX },
  }];
}

async function answered({ ask }: Subject): Promise<void> {
  for (const end = performance.now() + ANSWER_MS_MAX;; await sleep(1)) {
    try {
      await ask();
      return;
    } catch (thrown) {
      if (performance.now() > end) throw thrown;
    }
  }
}

/** A client of this one has to connect again by itself. */
async function underRunit(home: string): Promise<Subject & AsyncDisposable | undefined> {
  if (!which("runsv")) {
    console.error("SKIP runit: needs the package runit");
    return undefined;
  }
  const service = `${home}/service`;
  const socket = `${home}/standalone`;
  const [map, main] = ["../../../sdk/launch/import_map.json", "standalone.ts"]
    .map((path) => fileURLToPath(new URL(path, import.meta.url)));
  const words = [
    Deno.execPath(),
    "run",
    "-A",
    "--no-config",
    "--no-lock",
    `--import-map=${map}`,
    main,
    `${home}/plain.ts`,
    socket,
  ];
  await Deno.mkdir(service);
  await Deno.writeTextFile(`${service}/run`, `#!/bin/sh\nexec '${words.join("' '")}'\n`, { mode: 0o755 });
  const runsv = new Deno.Command("runsv", { args: [service] }).spawn();
  return {
    pid: async () => Number(await Deno.readTextFile(`${service}/supervise/pid`)),
    async ask() {
      await using tree = await Tree.dial({ net: "unix", path: socket });
      await tree.readFile("/count");
    },
    async [Symbol.asyncDispose]() {
      runsv.kill("SIGTERM");
      await runsv.status;
    },
  };
}
