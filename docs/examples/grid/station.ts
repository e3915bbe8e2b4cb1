/** A substation: it turns the meter's trips into alarms, publishes its readings, and applies the set-point. */
import { setTimeout as sleep } from "node:timers/promises";
import { type Context, files, type FileServer, O } from "lux9";

const READINGS_KEPT = 120;
const encode = (text: string) => new TextEncoder().encode(text);

export default async function station({ tree: connect, options, stateFolder }: Context): Promise<FileServer> {
  const tree = await connect();
  const meter = async (register: string) => parseFloat(await tree.readText(`/dev/meter/${register}`));
  const errors = new Map<string, string>();

  /** A step that fails, as while the driver restarts, is simply done again. */
  async function every(ms: number, name: string, step: () => Promise<void>): Promise<never> {
    for (;; await sleep(ms)) {
      await step().then(() => errors.delete(name), (error) => errors.set(name, error.message));
    }
  }

  // The meter counts its trips, so none is missed while nobody reads it. The count is stored after the alarm is in the
  // queue: a crash in between repeats an alarm, and loses none.
  let sent = Number(await Deno.readTextFile(`${stateFolder}/sent`).catch(() => 0));
  every(20, "alarms", async () => {
    const trips = await meter("trips");
    if (trips <= sent) return;
    await using queue = await tree.open("/queue/events/send-high", O.WRONLY);
    for (; sent < trips; sent++) {
      await queue.write(
        0,
        encode(`alarm ${options.name}-${sent + 1}
`),
      );
    }
    await Deno.writeTextFile(`${stateFolder}/sent`, String(sent));
  });

  const readings: string[] = [];
  every(1000, "readings", async () => {
    readings.push(`${new Date().toISOString()},${options.name},${await meter("power")}\n`);
    if (readings.length > READINGS_KEPT) readings.shift();
    // By a rename, so that the chart never sees half a file.
    const path = `/grid/readings/${options.name}`;
    await tree.writeFile(`${path}.new`, encode(`time,station,watts\n${readings.join("")}`));
    await tree.rename(`${path}.new`, `${path}.csv`);
  });

  every(500, "set-point", async () => {
    const limit = parseFloat(await tree.readText("/kv/keys/limit"));
    if (limit === await meter("limit")) return;
    await using register = await tree.open("/dev/meter/limit", O.WRONLY);
    await register.write(0, encode(`${limit}\n`));
  });

  return files({
    status: () => [`sent ${sent}`, ...[...errors].map((one) => one.join(": "))].join("\n") + "\n",
  });
}
