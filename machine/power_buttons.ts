import { Buffer } from "node:buffer";
import { attribute, namesIn } from "./system.ts";

/** `struct input_event` on 64 bits: time[16] type[2] code[2] value[4]. */
const EVENT = { bytes: 24, type: 16, code: 18, value: 20 };
const EV_KEY = 1;
const KEY_POWER = 116;

/** Watches the input devices that have a power key. A hypervisor asks for a shutdown by that key too. */
export class PowerButtons {
  readonly #watched = new Set<string>();

  constructor(readonly onPress: () => void) {}

  find(): void {
    for (const name of namesIn("/sys/class/input")) {
      if (!name.startsWith("event") || this.#watched.has(name)) continue;
      // A bitmap in words of 64 bits, the highest first.
      const words = attribute(`/sys/class/input/${name}/device/capabilities/key`)?.split(" ") ?? [];
      const word = BigInt(`0x${words.at(-1 - (KEY_POWER >> 6)) ?? 0}`);
      if ((word >> BigInt(KEY_POWER & 63) & 1n) === 0n) continue;
      this.#watched.add(name);
      // The read fails when the device is unplugged.
      this.#watch(`/dev/input/${name}`).catch(() => {}).finally(() => this.#watched.delete(name));
    }
  }

  async #watch(path: string): Promise<void> {
    using device = await Deno.open(path);
    const event = Buffer.alloc(EVENT.bytes);
    while (await device.read(event) === EVENT.bytes) {
      const isPower = event.readUInt16LE(EVENT.type) === EV_KEY &&
        event.readUInt16LE(EVENT.code) === KEY_POWER;
      if (isPower && event.readInt32LE(EVENT.value) === 1) this.onPress();
    }
  }
}
