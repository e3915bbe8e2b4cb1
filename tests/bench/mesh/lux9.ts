import type { Client } from "../../conformance/client.ts";
import type { Lab } from "../../mesh/lab.ts";
import { untilIdle } from "../idle.ts";
import { type FileSet, HOSTS, type Subject, waitUntil } from "./subject.ts";

/** Two nodes of a lab that share `/data`. */
export class Lux9 implements Subject {
  readonly name = "Lux9";
  #changes = 0;

  private constructor(
    readonly lab: Lab,
    readonly clients: readonly Client[],
    readonly tops: readonly number[],
  ) {}

  static async of(lab: Lab): Promise<Lux9> {
    const clients = await Promise.all(HOSTS.map((name) => lab.node(name).node.connect()));
    const tops = await Promise.all(clients.map((client) => client.walk(client.root, "data")));
    return new Lux9(lab, clients, tops);
  }

  async change(): Promise<void> {
    const [from, to] = this.clients;
    const name = `change-${++this.#changes}`;
    const text = `contents ${this.#changes}`;
    await from.put(this.tops[0], name, text);
    await waitUntil("the change is visible", async () => await textOf(to, this.tops[1], name) === text, 1);
  }

  async offer({ folder }: FileSet): Promise<boolean> {
    await this.lab.node(HOSTS[0]).run("share", folder);
    // The files are still being cut and hashed. syncthing gets that time too.
    await untilIdle(this.lab.node(HOSTS[0]).node.pid);
    return true;
  }

  async copy({ name, count }: FileSet): Promise<void> {
    const to = this.clients[1];
    const volume = async () =>
      JSON.parse(await to.get(to.root, "mesh", "status.json")).volumes.find((one: { name: string }) =>
        one.name === name
      );
    await this.#order(`subscribe ${name}`);
    await waitUntil("the copy is whole", async () => (await volume())?.here?.state === "whole", 10);
    const fid = await to.walk(to.root, "vol", name);
    const folders = await to.names(fid);
    await to.clunk(fid);
    if (folders.length !== Math.ceil(count / 100)) {
      throw new Error(`The copy has only ${folders.length} folders`);
    }
  }

  async drop({ name }: FileSet): Promise<void> {
    await this.#order(`unsubscribe ${name} drop`);
  }

  /** As the command writes it, to the second node. */
  async #order(line: string): Promise<void> {
    const to = this.clients[1];
    const fid = await to.walk(to.root, "mesh", "ctl");
    await to.open(fid, "w");
    await to.write(fid, 0, `${line}\n`);
    await to.clunk(fid);
  }

  [Symbol.asyncDispose](): Promise<void> {
    for (const { wire } of this.clients) wire.close();
    return Promise.resolve();
  }
}

async function textOf(client: Client, top: number, name: string): Promise<string | undefined> {
  let fid: number;
  try {
    fid = await client.walk(top, name);
  } catch {
    return undefined;
  }
  try {
    await client.open(fid, "r");
    return await client.readText(fid);
  } finally {
    await client.clunk(fid);
  }
}
