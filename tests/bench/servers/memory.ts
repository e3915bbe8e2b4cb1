/** The memory of an idle server that it shares with no other process: its resident pages but those of files, such as Deno's code. */
import { setTimeout as sleep } from "node:timers/promises";
import { askServers } from "../../../faces/client/control/mod.ts";
import { anonymousBytes, rssBytes } from "../../support/process.ts";
import { startCounters } from "./counters.ts";
import type { Row } from "./row.ts";

const MEGABYTES_MAX = 30;
/** A server collects its garbage and trims its heap within this time. */
const IDLE_MS = 12_000;

export async function measure(): Promise<Row[]> {
  await using node = await startCounters({ small: {} });
  await askServers(node.tree, ["add", "kv", JSON.stringify({ builtin: "kv", at: "/kv" })]);
  await node.tree.readFile("/small/count");
  await node.tree.writeFile("/kv/keys/key", "value");
  await sleep(IDLE_MS);
  const rows: Row[] = [];
  for (const [name, what] of [["small", "a small server"], ["kv", "`kv`"]]) {
    const { pid } = await node.status(name);
    const megabytes = anonymousBytes(pid) / 1e6;
    rows.push({
      what: `own memory of ${what}, idle after its first start`,
      lux9: `${megabytes.toFixed(0)} MB`,
      beside: `with shared pages: ${(rssBytes(pid) / 1e6).toFixed(0)} MB`,
      target: { text: `≤ ${MEGABYTES_MAX} MB`, isMet: megabytes <= MEGABYTES_MAX },
    });
  }
  return rows;
}
