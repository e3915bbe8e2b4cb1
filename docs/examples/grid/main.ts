/** Runs the grid under load and through three faults, and checks that no alarm is lost. README.md explains it. */
import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs } from "node:util";
import { O } from "../../../9p/mod.ts";
import { startGrid, type Station, until } from "./grid.ts";

const ALARM_EVERY_MS = 50;
const ALARMS_IN_A_FAULT = 20;
const REPORTERS = 2;

const { values: { stay, alarms } } = parseArgs({
  args: Deno.args,
  options: { stay: { type: "boolean" }, alarms: { type: "string", default: "200" } },
});
if (!/^[1-9]\d{0,3}$/.test(alarms)) throw new Error(`--alarms is ${alarms}; it may be 1 to 9999`);

await using stack = new AsyncDisposableStack();
const interrupted = Promise.withResolvers<void>();
for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"] as const) {
  Deno.addSignalListener(signal, interrupted.resolve);
}

const [control, north, south] = await startGrid(stack);
const stations = [north, south];
/** When each alarm was raised, by its id. */
const raised = new Map<string, number>();
stack.use(setInterval(() => stations.forEach(drawPower), 200));
console.log("control, north and south are running");

await Promise.race([interrupted.promise, demonstrate()]);
if (stay) {
  console.log(`The chart is /grid/power.svg in the page: ${(await control.lux9("open", "--print")).trim()}`);
  console.log(`Try: ./lux9 --home ${control.home} cat /desk/alarms\n^C stops the grid`);
  await interrupted.promise;
}
await stack.disposeAsync();
Deno.exit();

async function demonstrate(): Promise<void> {
  await until("north's queue is in reach", async () => !!await control.tree.stat("/n/north/kv/keys/limit"));
  await control.write("/n/north/kv/keys/limit", "1500\n");
  await until("the meter has the set-point", () => north.meter.holding.readUInt16BE(0) === 1500);
  console.log(
    `set-point: north's meter is limited to ${(await north.tree.readText("/dev/meter/limit")).trim()}`,
  );
  await until("the chart has both stations", async () => {
    const chart = await control.tree.readText("/grid/power.svg");
    return stations.every(({ name }) => chart.includes(name));
  });
  console.log("chart: /grid/power.svg shows north and south");
  await arrival(await raise(2));

  const load = { isOn: true, reports: 0 };
  const reporters = stations.flatMap((station) =>
    Array.from({ length: REPORTERS }, () => report(station, load))
  );
  const startMs = performance.now();
  const ids = await raise(Number(alarms));
  const rate = Math.round(load.reports / (performance.now() - startMs) * 1000);
  await summarize(`under load (${rate} reports/s)`, ids);

  await north.write("/proc/dev-meter/ctl", "kill\n");
  await summarize("north's driver killed", await raise(ALARMS_IN_A_FAULT));

  const raising = raise(ALARMS_IN_A_FAULT);
  for (const node of [control, north, south]) await node.write("/proc/scheduler/ctl", "round-robin\n");
  await summarize("scheduler swapped", await raising);

  await south.write("/mesh/ctl", "pause\n");
  const waiting = await raise(ALARMS_IN_A_FAULT);
  await until(
    "control misses south",
    async () => /^south: /m.test(await control.tree.readText("/desk/status")),
  );
  await south.write("/mesh/ctl", "resume\n");
  await summarize("south cut off", waiting);

  load.isOn = false;
  await Promise.all(reporters);
  const listed = (await control.tree.readText("/desk/alarms")).trim().split("\n").length;
  if (listed !== raised.size) {
    throw new Error(`${raised.size} alarms were raised, and the desk lists ${listed}`);
  }
  console.log(`${raised.size} alarms raised, ${listed} at the desk: none lost`);
}

/** A slow wave, capped by the set-point. */
function drawPower({ meter }: Station, index: number): void {
  const demand = 2000 + 1000 * Math.sin(Date.now() / 5000 + 2 * index);
  meter.input.writeFloatBE(Math.round(Math.min(demand, meter.holding.readUInt16BE(0))), 0);
}

/** Trips the meters in turn, and returns the ids of the alarms. */
async function raise(count: number): Promise<string[]> {
  const ids: string[] = [];
  for (let i = 0; i < count; i++, await sleep(ALARM_EVERY_MS)) {
    const { name, meter } = stations[i % stations.length];
    const trips = meter.input.readUInt32BE(4) + 1;
    meter.input.writeUInt32BE(trips, 4);
    raised.set(`${name}-${trips}`, Date.now());
    ids.push(`${name}-${trips}`);
  }
  return ids;
}

/** Fills the queue that carries the alarms with reports of low priority, as fast as it takes them. */
async function report({ tree }: Station, load: { isOn: boolean; reports: number }): Promise<void> {
  const message = new TextEncoder().encode(`report ${"x".repeat(1000)}\n`);
  try {
    await using queue = await tree.open("/queue/events/send-low", O.WRONLY);
    for (; load.isOn; load.reports++) await queue.write(0, message);
  } catch (thrown) {
    if (!stack.disposed) console.error(`A reporter has stopped: ${thrown}`);
  }
}

/** Waits for these alarms, and returns their times from the meter to the desk's disk, ms. */
async function arrival(ids: readonly string[]): Promise<number[]> {
  let times = new Map<string, string>();
  await until("all alarms are at the desk", async () => {
    const lines = (await control.tree.readText("/desk/alarms")).split("\n");
    times = new Map(lines.map((line) => line.split(" ") as [string, string]));
    return ids.every((id) => times.has(id));
  });
  return ids.map((id) => Date.parse(times.get(id)!) - raised.get(id)!).sort((a, b) => a - b);
}

async function summarize(phase: string, ids: readonly string[]): Promise<void> {
  const ms = await arrival(ids);
  const [p50, p99] = [0.5, 0.99].map((share) => ms[Math.ceil(share * ms.length) - 1]);
  console.log(`${phase}: ${ms.length} alarms arrived, p50 ${p50} ms, p99 ${p99} ms`);
}
