import { backOffMs } from "../../../os/mod.ts";
import type { ServerInstance } from "../instance.ts";
import { prepare } from "./transfer.ts";

/** The first delay lets the instance that has just started answer its waiting clients. */
const BACK_OFF = { firstMs: 250, lastMs: 60_000 };

/** A process that has loaded a server's module and waits to take over after a crash. */
export class Spare {
  #make: (() => ServerInstance) | undefined;
  #instance: ServerInstance | undefined;
  #isLoaded = false;
  #failures = 0;
  #timer: ReturnType<typeof setTimeout> | undefined;

  /** Defined once it can take over. */
  get pid(): number | undefined {
    return this.#isLoaded ? this.#instance?.pid : undefined;
  }

  /** Keeps one from now on, until it is taken or dropped. */
  keep(make: () => ServerInstance): void {
    if (this.#make) return;
    this.#make = make;
    this.#makeLater();
  }

  take(): ServerInstance | undefined {
    const instance = this.#instance;
    clearTimeout(this.#timer);
    this.#make = undefined;
    this.#instance = undefined;
    this.#isLoaded = false;
    this.#failures = 0;
    return instance;
  }

  /** Resolves when its process is gone. */
  async drop(): Promise<void> {
    const instance = this.take();
    instance?.kill("no longer needed");
    await instance?.exited;
  }

  #makeLater(): void {
    this.#timer = setTimeout(() => {
      const instance = this.#instance = this.#make!();
      prepare(instance).then(() => this.#isLoaded ||= this.#instance === instance, () => {});
      instance.exited.then(() => {
        if (this.#instance !== instance) return;
        this.#instance = undefined;
        this.#isLoaded = false;
        this.#makeLater();
      });
    }, backOffMs(BACK_OFF, ++this.#failures));
  }
}
