import { matchesGlob, parseGlob } from "../lib/text/glob.ts";
import { c, errno, failure } from "../os/libc/mod.ts";
import { Errno } from "../os/mod.ts";
import { type DriverIndex, MODULES_FOLDER } from "./layout.ts";
import { log } from "./report.ts";
import { attribute, namesIn } from "./system.ts";

/** Loads the kernel modules that the machine's devices ask for, as udev and modprobe do. */
export class Drivers {
  readonly #index: DriverIndex;
  readonly #tried = new Set<string>();
  readonly #seen = new Set<string>();
  #events: string | undefined;

  constructor(index: DriverIndex) {
    this.#index = index;
    for (const name of index.always) this.#load(name);
  }

  /** Returns whether a device has come or gone since the last call. That check costs one read. */
  loadForNewDevices(): boolean {
    const events = attribute("/sys/kernel/uevent_seqnum");
    if (events === this.#events) return false;
    this.#events = events;
    for (const bus of namesIn("/sys/bus")) {
      for (const device of namesIn(`/sys/bus/${bus}/devices`)) {
        const alias = attribute(`/sys/bus/${bus}/devices/${device}/modalias`);
        if (!alias || this.#seen.has(alias)) continue;
        this.#seen.add(alias);
        for (const name of modulesFor(alias, this.#index)) this.#load(name);
      }
    }
    return true;
  }

  #load(name: string): void {
    if (this.#tried.has(name)) return;
    this.#tried.add(name);
    for (const needed of this.#index.needs[name]) this.#load(needed);
    const module = Deno.readFileSync(`${MODULES_FOLDER}/${name}.ko`);
    if (c.init_module(module, BigInt(module.length), new Uint8Array(1)) === 0) return;
    const number = errno();
    // A module that finds no hardware is no fault.
    if (number !== Errno.ENODEV) log(failure(number, `Loading the module ${name}`).message);
  }
}

/** The modules that drive a device with this `modalias`. */
function modulesFor(alias: string, { aliases }: DriverIndex): string[] {
  const characters = [...alias];
  return aliases.filter(([pattern]) => {
    // There are thousands of patterns, and nearly all differ before their first wildcard.
    const wildcard = pattern.search(/[*?[]/);
    return alias.startsWith(wildcard < 0 ? pattern : pattern.slice(0, wildcard)) &&
      matchesGlob(parseGlob(pattern, { sets: true }), characters);
  }).map(([, name]) => name);
}
