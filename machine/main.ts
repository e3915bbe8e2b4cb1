/** Process 1: brings up drivers, disk and network, and supervises the node. If it dies, the kernel panics and reboots. */
import { pause } from "../lib/async/pause.ts";
import { c } from "../os/libc/mod.ts";
import { exists, reasonOf } from "../os/mod.ts";
import { keepClock, restoreClock, saveClock } from "./clock.ts";
import { findDisk, mountDisk, unmountDisk } from "./disk.ts";
import { Drivers } from "./drivers.ts";
import { DISK_LABEL, type Image, IMAGE_FILE, NAME_FILE, POWER_SIGNALS, type PowerAction } from "./layout.ts";
import { Network } from "./network/network.ts";
import { NodeProcess } from "./node_process.ts";
import { PowerButtons } from "./power_buttons.ts";
import { log, publish } from "./report.ts";
import { killAll, power, prepareSystem, reapOrphans, setHostname } from "./system.ts";
import { Watchdog } from "./watchdog.ts";

const TPM = "/dev/tpmrm0";
const TICK_MS = 1000;
const DISK_POLL_MS = 250;
/** The wait for a disk is reported after 10 s. */
const DISK_POLLS_QUIET = 40;

// This program signals every process and turns the power off.
if (Deno.pid !== 1 || !exists(IMAGE_FILE)) {
  console.error("This is the first process of an image: see lux9 help image");
  Deno.exit(2);
}
prepareSystem();
const image: Image = JSON.parse(Deno.readTextFileSync(IMAGE_FILE));
log(`Lux9 ${image.version} on Linux ${image.kernel}`);
publish({ image: image.version, kernel: image.kernel });

const drivers = new Drivers(image.drivers);
const buttons = new PowerButtons(() => shutDown("poweroff"));
const watchdog = new Watchdog();
let network: Network | undefined;
let node: NodeProcess | undefined;
let isStopping = false;

// A fault in a background task must not cost the node its clean stop.
addEventListener("unhandledrejection", (event) => {
  event.preventDefault();
  log(`Internal error: ${reasonOf(event.reason)}`);
});
for (const action of ["reboot", "poweroff"] as const) {
  Deno.addSignalListener(POWER_SIGNALS[action], () => shutDown(action));
}
// In a promise, so that an exception is logged like those of other tasks.
setInterval(() => Promise.try(tick), TICK_MS);

try {
  const device = await waitForDisk();
  const measuring = await measureIfPossible();
  if (!isStopping) start(device, measuring);
} catch (thrown) {
  // The listener above would keep the machine up for ever, without a node.
  log(`Cannot start: ${reasonOf(thrown)}`);
  c.sync();
  Deno.exit(1);
}

function start(device: string, measuring: Record<string, string>): void {
  mountDisk(device);
  restoreClock(image.builtMs);
  const name = Deno.readTextFileSync(NAME_FILE).trim();
  setHostname(name);
  publish({ name, disk: device });
  network = new Network(name);
  network.findInterfaces();
  void keepClock(network);
  node = new NodeProcess(name, measuring);
  void node.start(network.hasAddress);
}

/** No setting turns this off, since the disk is not trusted. With a broken TPM the machine serves, and fails attestation. */
async function measureIfPossible(): Promise<Record<string, string>> {
  // A TPM may be behind a bus whose driver was loaded last.
  tick();
  if (!exists(TPM)) return {};
  try {
    const { startMeasuring }: typeof import("./measure/start_measuring.ts") = await import(
      import.meta.resolve("./measure/start_measuring.ts")
    );
    return await startMeasuring(TPM);
  } catch (thrown) {
    const error = `Nothing is measured, since the TPM has failed: ${reasonOf(thrown)}`;
    log(error);
    publish({ trouble: error });
    return {};
  }
}

function tick(): void {
  watchdog.feed();
  reapOrphans(node?.pids ?? []);
  if (!drivers.loadForNewDevices()) return;
  buttons.find();
  network?.findInterfaces();
}

async function waitForDisk(): Promise<string> {
  for (let polls = 0;; polls++) {
    tick();
    const device = findDisk();
    if (device !== undefined) return device;
    if (polls === DISK_POLLS_QUIET) {
      log(
        `Waiting for a disk with the label ${DISK_LABEL}: write disk.img to one, or add its driver by --module`,
      );
    }
    await pause(DISK_POLL_MS);
  }
}

async function shutDown(action: PowerAction): Promise<void> {
  if (isStopping) return;
  isStopping = true;
  try {
    log(action === "reboot" ? "Rebooting" : "Powering off");
    await node?.stop();
    killAll();
    if (node !== undefined) {
      saveClock();
      await unmountDisk();
    }
  } catch (thrown) {
    log(reasonOf(thrown));
  }
  c.sync();
  power(action);
}
