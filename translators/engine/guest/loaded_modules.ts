import { evictOldest } from "../../../lib/evict_oldest.ts";
import { memoryAndCode, readCompiled } from "../protocol/compiled_file.ts";
import type { ModuleTicket } from "../protocol/messages.ts";
import {
  Component,
  ComponentHost,
  created,
  type Guest,
  Host,
  LinkedComponent,
  LinkedModule,
  MemoryImage,
  moduleOf,
  type Native,
  type Owned,
  type Pointer,
  type Settings,
} from "../../wasmtime/mod.ts";

/** Modules that a Worker has linked. */
const LINKED_MAX = 64;

/** The compiled file is not what this program wrote, or not for this processor: it must be made again. */
export class StaleModule extends Error {}
/** The module has an import that is not provided. */
export class LinkError extends Error {}

/** The place of a module's engine in a list of engines. Only a confined process has the third. */
export function engineIndexOf({ metered, mapped }: Settings): number {
  return mapped ? 2 : Number(metered);
}

/** A Worker's modules, each linked once to the Worker's own functions. */
export class LoadedModules {
  readonly #native: Native;
  readonly #linked = new Map<string, Guest>();
  /** The initial memories of mapped interpreters. */
  readonly #memories = new Map<string, MemoryImage>();
  readonly #engines: readonly Pointer[];
  readonly #host: Host;
  readonly #componentHost: ComponentHost;
  /** For the core modules of each engine. */
  readonly #linkers: readonly Owned[];

  constructor(native: Native, engines: readonly Pointer[]) {
    this.#native = native;
    this.#engines = engines;
    this.#host = new Host(native);
    this.#componentHost = new ComponentHost(native);
    this.#linkers = engines.map((engine) => this.#host.newLinker(engine));
  }

  /** Ready to be instantiated; `loaded` is a core module that nobody had before, for others to use. */
  link(ticket: ModuleTicket): { linked: Guest; loaded?: bigint } {
    const known = this.#linked.get(ticket.key);
    if (known !== undefined) {
      // The last one used is the last one dropped.
      if (this.#linked.size > LINKED_MAX / 2) {
        this.#linked.delete(ticket.key);
        this.#linked.set(ticket.key, known);
      }
      return { linked: known };
    }
    if (ticket.address !== undefined) {
      return { linked: this.#link(ticket, Deno.UnsafePointer.create(ticket.address)!) };
    }
    const compiled = readCompiled(ticket.file);
    if (compiled === undefined) {
      throw new StaleModule(`${ticket.file} was changed since this program wrote it`);
    }
    const { memory, code } = ticket.mapped
      ? memoryAndCode(compiled.code)
      : { ...compiled, memory: undefined };
    try {
      if (memory) this.#memories.set(ticket.key, new MemoryImage(memory));
      if (compiled.kind === "component") return { linked: this.#linkComponent(ticket, code) };
      using module = this.#load(ticket, code);
      const linked = this.#link(ticket, module.ptr());
      return { linked, loaded: BigInt(Deno.UnsafePointer.value(module.consume())) };
    } catch (thrown) {
      this.drop(ticket.key);
      throw thrown;
    }
  }

  /** Undefined unless the module is a mapped interpreter, and linked. */
  initialMemoryOf({ key }: ModuleTicket): MemoryImage | undefined {
    return this.#memories.get(key);
  }

  drop(key: string): void {
    this.#linked.get(key)?.close();
    this.#linked.delete(key);
    this.#memories.get(key)?.close();
    this.#memories.delete(key);
  }

  close(): void {
    for (const key of [...this.#linked.keys()]) this.drop(key);
    for (const linker of this.#linkers) linker.close();
    this.#host.close();
    this.#componentHost.close();
  }

  #load(ticket: ModuleTicket, code: Uint8Array<ArrayBuffer>): Owned {
    const native = this.#native;
    const engine = this.#engines[engineIndexOf(ticket)];
    const deserialize = (out: Uint8Array<ArrayBuffer>) =>
      native.wasmtime_module_deserialize(engine, code, BigInt(code.length), out);
    return moduleOf(native, failingAs(StaleModule, () => created(native, deserialize)));
  }

  #link(ticket: ModuleTicket, module: Pointer): Guest {
    const linker = this.#linkers[engineIndexOf(ticket)].ptr();
    return this.#keep(
      ticket.key,
      failingAs(LinkError, () => new LinkedModule(this.#native, this.#host, linker, module)),
    );
  }

  #linkComponent(ticket: ModuleTicket, code: Uint8Array<ArrayBuffer>): Guest {
    const engine = this.#engines[engineIndexOf(ticket)];
    const component = failingAs(StaleModule, () => Component.deserialize(this.#native, engine, code));
    try {
      return this.#keep(
        ticket.key,
        failingAs(LinkError, () => new LinkedComponent(this.#componentHost, component)),
      );
    } catch (thrown) {
      component.close();
      throw thrown;
    }
  }

  #keep(key: string, linked: Guest): Guest {
    this.#linked.set(key, linked);
    evictOldest(this.#linked, LINKED_MAX, (oldest) => this.drop(oldest));
    return linked;
  }
}

/** Turns wasmtime's error into one of that class, with the first line of its message. */
function failingAs<T>(Failure: new (message: string) => Error, action: () => T): T {
  try {
    return action();
  } catch (thrown) {
    throw new Failure((thrown as Error).message.split("\n")[0]);
  }
}
