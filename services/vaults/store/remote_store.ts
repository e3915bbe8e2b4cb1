import type { Duplex } from "../../../9p/mod.ts";
import { NineError } from "../../../os/mod.ts";
import { Channel, REPLY, type Request } from "./channel.ts";
import {
  FOLDER,
  HEAD,
  HEADS,
  type LockMode,
  OBJECT,
  type ObjectSizes,
  type VaultStore,
} from "./vault_store.ts";
import { Serial } from "../../../lib/async/serial.ts";

/** A vault on another node. `serveStore` is the other end. */
export class RemoteStore implements VaultStore {
  readonly #channel: Channel;
  readonly #turn = new Serial();

  constructor(duplex: Duplex, bytesPerSecond: () => number | undefined = () => undefined) {
    this.#channel = new Channel(duplex, bytesPerSecond);
  }

  get movedMs(): number {
    return this.#channel.movedMs;
  }

  folders(): Promise<string[]> {
    return this.#names({ do: "folders" }, FOLDER);
  }

  heads(name: string): Promise<string[]> {
    return this.#names({ do: "heads", name }, HEAD);
  }

  async lock(name: string, mode: LockMode): Promise<void> {
    await this.#ask({ do: "lock", name, mode });
  }

  list(name: string): Promise<string[]> {
    return this.#names({ do: "list", name }, name === HEADS ? HEAD : OBJECT);
  }

  async listSizes(name: string): Promise<ObjectSizes> {
    const sizes: ObjectSizes = new Map();
    for (
      const word of new TextDecoder().decode(await this.#ask({ do: "list", name, withSizes: true })).split(
        " ",
      )
    ) {
      const [object, bytes] = word.split(":");
      if (OBJECT.test(object)) sizes.set(object, bytes ? Number(bytes) : undefined);
    }
    return sizes;
  }

  get(name: string): Promise<Uint8Array | undefined> {
    return this.#ask({ do: "get", name });
  }

  async put(name: string, bytes: Uint8Array): Promise<void> {
    await this.#ask({ do: "put", name }, bytes);
  }

  async remove(name: string): Promise<void> {
    await this.#ask({ do: "remove", name });
  }

  async drop(): Promise<void> {
    await this.#ask({ do: "drop" });
  }

  close(): void {
    this.#channel.close();
  }

  async #names(request: Request, pattern: RegExp): Promise<string[]> {
    return new TextDecoder().decode(await this.#ask(request)).split(" ").filter((name) => pattern.test(name));
  }

  async #ask(request: Request, sent?: Uint8Array): Promise<Uint8Array | undefined> {
    const { message: { failed, isMissing }, data } = await this.#turn.run(async () => {
      await this.#channel.send(request, sent);
      return await this.#channel.receive(REPLY);
    });
    if (failed) throw new NineError(failed.errno, failed.reason);
    return isMissing ? undefined : data;
  }
}
