/** `--jobs`, `--attach` and `--kill`. */
import { z } from "zod";
import type { Tree } from "../../9p/mod.ts";
import { printJson, printTable, shellWord, visible, warn } from "../base/output.ts";
import { counted } from "../../lib/text/counted.ts";
import { momentText } from "../base/text/field_text.ts";
import { attend } from "./attend.ts";
import { inCpuOf, RemoteJob, withdrawOffers } from "./remote_job.ts";
import { refuse, would } from "../base/command_line/dry_run.ts";

const STATUS_BYTES_MAX = 4 * 1024 * 1024;

const JOB = z.looseObject({
  id: z.number(),
  state: z.string(),
  command: z.array(z.string()),
  isDetached: z.boolean(),
  hasTerminal: z.boolean(),
  lostBytes: z.number(),
  startedAt: z.iso.datetime().optional(),
  code: z.number().optional(),
});

async function jobsOf(tree: Tree, node: string): Promise<z.infer<typeof JOB>[]> {
  const text = await inCpuOf(tree, node, (cpu) => tree.readText(`${cpu}/status.json`, STATUS_BYTES_MAX));
  return z.object({ jobs: z.array(JOB) }).parse(JSON.parse(text)).jobs;
}

export async function listJobs(tree: Tree, node: string, json = false): Promise<void> {
  const jobs = await jobsOf(tree, node);
  if (json) return printJson(jobs);
  const rows = jobs.map(({ id, state, code, isDetached, startedAt, command }) => [
    `${id}`,
    code !== undefined ? `exit ${code}` : state === "running" && isDetached ? "detached" : visible(state),
    startedAt ? momentText(startedAt) : "-",
    visible(command.map(shellWord).join(" ")),
  ]);
  printTable([["JOB", "STATE", "STARTED", "COMMAND"], ...rows]);
}

/** Prints the output that nobody has read, and goes on as the job's client. Returns the exit code. */
export async function comeBack(tree: Tree, node: string, id: number, stdin: boolean): Promise<number> {
  const job = await RemoteJob.existing(tree, node, id);
  await job.order("attach");
  const { hasTerminal, lostBytes } = JOB.parse(await job.status());
  if (lostBytes > 0) warn(`Job ${id} has written more than is kept: ${counted(lostBytes, "byte")} are lost`);
  return await attend(job, { hasTerminal, readsInput: stdin && hasTerminal, isBack: true });
}

export async function killJob(tree: Tree, node: string, id: number, dryRun = false): Promise<void> {
  if (dryRun) {
    const { command } = (await jobsOf(tree, node)).find((job) => job.id === id) ??
      refuse(`${node} has no job ${id} of yours: see lux9 cpu ${node} --jobs`);
    return would([`end and forget job ${id} on ${node}: ${command.map(shellWord).join(" ")}`]);
  }
  try {
    await (await RemoteJob.existing(tree, node, id)).order("kill\nremove");
  } finally {
    await withdrawOffers(tree, node, id);
  }
}
