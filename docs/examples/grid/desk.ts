/** The control room: it takes the messages from each substation's queue, and lists every alarm once, with its time of arrival. */
import { appendFileSync, readFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { type Context, files, type FileServer, O } from "lux9";

const RETRY_MS = 200;

export default async function desk({ tree: connect, options, stateFolder }: Context): Promise<FileServer> {
  const tree = await connect();
  const log = `${stateFolder}/alarms`;
  appendFileSync(log, "");
  const alarms = () => readFileSync(log, "utf8");
  const seen = new Set(alarms().split("\n").map((line) => line.split(" ")[0]));
  const errors = new Map<string, string>();
  let reports = 0;

  async function receive(station: string): Promise<void> {
    await using queue = await tree.open(`/n/${station}/queue/events/receive`, O.RDONLY);
    errors.delete(station);
    const buffer = new Uint8Array(4096);
    // The next read acknowledges a message, so an alarm is on this disk before the station forgets it.
    for (let offset = 0;;) {
      const count = await queue.read(offset, buffer);
      if (count === 0) return;
      offset += count;
      const [kind, id] = new TextDecoder().decode(buffer.subarray(0, count)).trim().split(" ");
      if (kind !== "alarm") reports++;
      else if (!seen.has(id)) {
        appendFileSync(log, `${id} ${new Date().toISOString()}\n`, { flush: true });
        seen.add(id);
      }
    }
  }

  async function follow(station: string): Promise<never> {
    for (;; await sleep(RETRY_MS)) {
      await receive(station).catch((error) => errors.set(station, error.message));
    }
  }

  for (const station of options.stations as string[]) follow(station);
  return files({
    alarms,
    status: () => [`reports ${reports}`, ...[...errors].map((one) => one.join(": "))].join("\n") + "\n",
  });
}
