import { Subscribers } from "../../../os/mod.ts";
import { ControlChannel } from "../../../sdk/control/mod.ts";
import { ALIVE_MS, FROM_KEEPER, type FromKeeper, type FromNode, KEEPER_VARIABLE } from "./messages.ts";
import type { Trial, VersionsState } from "./state.ts";

/** A node's side of its keeper. */
export class KeeperLink {
  state: VersionsState = {};
  /** Whether another version has served this home a moment ago. */
  isSuccessor = false;
  /** On trial: the parts that worked under that version, if it answered. */
  workedBefore: readonly string[] | undefined;
  readonly changed = new Subscribers();
  readonly #send: (message: FromNode) => void;
  readonly #started = Promise.withResolvers<void>();
  readonly #ending = Promise.withResolvers<"leave" | "stop">();
  #prepared = Promise.withResolvers<boolean>();
  #alive: ReturnType<typeof setInterval> | undefined;

  constructor(send: (message: FromNode) => void) {
    this.#send = send;
  }

  /** Tells the keeper that started this process that it has loaded, and resolves when the home is free. */
  static async connect(version: string): Promise<KeeperLink> {
    const conn = await Deno.connect({ transport: "unix", path: Deno.env.get(KEEPER_VARIABLE)! });
    Deno.env.delete(KEEPER_VARIABLE);
    const channel = new ControlChannel<FromKeeper, FromNode>(conn, (json) => FROM_KEEPER.parse(json));
    const link = new KeeperLink((message) => void channel.send(message));
    (async () => {
      for await (const { message } of channel.messages()) link.receive(message);
    })().finally(() => {
      link.#started.reject(new Error("The keeper has gone before it started this node"));
      link.#ending.resolve("stop");
    });
    link.#send({ kind: "loaded", pid: Deno.pid, version });
    await link.#started.promise;
    return link;
  }

  /** Resolves when the node has to end: `leave` for a successor, `stop` because the keeper has gone. */
  get ending(): Promise<"leave" | "stop"> {
    return this.#ending.promise;
  }

  receive(message: FromKeeper): void {
    if (message.kind === "leave") return this.#ending.resolve("leave");
    if (!("state" in message)) return this.#prepared.resolve(true);
    this.state = message.state;
    clearInterval(this.#alive);
    if (this.state.trial) this.#alive = setInterval(() => this.#send({ kind: "alive" }), ALIVE_MS);
    if (message.kind === "start") this.isSuccessor = message.isSuccessor;
    this.#started.resolve();
    this.#prepared.resolve(false);
    this.changed.emit();
  }

  /** Has the keeper load a version beside this one. If that fails, `state.last` says why. Otherwise `say` must follow. */
  prepare(trial: Trial): Promise<boolean> {
    this.#prepared = Promise.withResolvers();
    this.#send({ kind: "prepare", trial });
    return this.#prepared.promise;
  }

  say(message: Exclude<FromNode, { kind: "loaded" | "prepare" }>): void {
    this.#send(message);
  }
}
