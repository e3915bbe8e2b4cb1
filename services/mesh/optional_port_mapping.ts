import { Serial } from "../../lib/async/serial.ts";
import type { MeshPart, RunningMesh } from "../../mesh/runtime/mod.ts";
import type { Mapping, PortMapping } from "../../mesh/network/port_mapping/mod.ts";

/** The key `mesh.upnp`. The port mapping is loaded when that is first set. */
export class OptionalPortMapping implements MeshPart {
  readonly #mesh: RunningMesh;
  readonly #onError: (reason: string) => void;
  readonly #turn = new Serial();
  #running: PortMapping | undefined;

  constructor(mesh: RunningMesh, onError: (reason: string) => void) {
    this.#mesh = mesh;
    this.#onError = onError;
  }

  /** The result of the last check; undefined while it is off. */
  get mapping(): Mapping | undefined {
    return this.#running?.mapping;
  }

  async check(): Promise<Mapping | undefined> {
    return await this.#running?.check();
  }

  set(isOn: boolean): Promise<void> {
    return this.#turn.run(async () => {
      if (!isOn) {
        await this.#running?.close();
        this.#running = undefined;
        return;
      }
      const { PortMapping }: typeof import("../../mesh/network/port_mapping/mod.ts") = await import(
        import.meta.resolve("../../mesh/network/port_mapping/mod.ts")
      );
      this.#running ??= new PortMapping({
        addresses: () => this.#mesh.addresses,
        onError: this.#onError,
      });
    });
  }

  mapped(): string[] {
    const address = this.mapping?.address;
    return address === undefined ? [] : [address];
  }

  changed(): void {
    this.#running?.renew();
  }

  close(): Promise<void> {
    return this.set(false);
  }
}
