import { joinPath, removeQuietly } from "../../../os/mod.ts";

const CRASHES_MAX = 3;
const WINDOW_SEC = 1800;
export const CRASH_LOOP = `it crashed ${CRASHES_MAX} times within ${WINDOW_SEC / 60} minutes`;

/**
 * The starts of a confirmed version since its last orderly end. They are a file, as the keeper may die with its node. Each line has
 * the boot's id and the uptime, so neither a power loss nor the clock counts.
 */
export class Starts {
  readonly #file: string;

  constructor(home: string) {
    this.#file = joinPath(home, "versions", "starts");
  }

  /** Ask while no node runs. */
  get hasCrashed(): boolean {
    return this.#uptimes().length > 0;
  }

  get isCrashLoop(): boolean {
    return this.#uptimes().filter((sec) => Deno.osUptime() - sec < WINDOW_SEC).length >= CRASHES_MAX;
  }

  add(): void {
    try {
      const uptimes = [...this.#uptimes(), Deno.osUptime()].slice(-CRASHES_MAX);
      Deno.writeTextFileSync(this.#file, uptimes.map((sec) => `${bootId()} ${sec}\n`).join(""));
    } catch {
      // A crash on a full disk is not the version's fault.
      this.clear();
    }
  }

  clear(): void {
    removeQuietly(this.#file);
  }

  #uptimes(): number[] {
    try {
      const lines = Deno.readTextFileSync(this.#file).split("\n", CRASHES_MAX).map((line) => line.split(" "));
      return lines.filter(([boot]) => boot === bootId()).map(([, sec]) => Number(sec));
    } catch {
      // Only crashes that are known may make the node go back.
      return [];
    }
  }
}

function bootId(): string {
  return Deno.readTextFileSync("/proc/sys/kernel/random/boot_id").trim();
}
