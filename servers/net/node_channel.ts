import { DescriptorChannel } from "../../lib/io/descriptor_channel.ts";
import type { Conversations } from "./conversations.ts";

/**
 * The server's channel to the node, which does two jobs for it.
 *
 * It carries forwarded connections, whose sockets the server lends it. The conversation stays, with its grant and its place in the
 * limits.
 *
 *     node    take N USER       server  socket N, with the descriptor unless it refuses
 *     node    count N IN OUT    server  ended N
 *
 * It looks names up. The server could not read a replaced resolv.conf without a restart, which would end all connections, and it cannot
 * reach the unix sockets of avahi or systemd-resolved.
 *
 *     server  lookup N NAME     node    address N ADDRESS for each one and then found N, or else unknown N CODE
 */
export class NodeChannel {
  readonly #channel: DescriptorChannel;
  readonly #lookups = new Map<number, PromiseWithResolvers<string[]> & { addresses: string[] }>();
  #nextLookup = 0;

  constructor(readonly conversations: Conversations, socket: number) {
    this.#channel = new DescriptorChannel(socket);
    void this.#channel.receive(([verb, number, ...words]) => this.#hear(verb, Number(number), words));
  }

  /** Rejects with an error that has the resolver's `code`. */
  lookUp(name: string): Promise<string[]> {
    const number = this.#nextLookup++;
    const answer = Promise.withResolvers<string[]>();
    this.#lookups.set(number, { ...answer, addresses: [] });
    this.#channel.send(`lookup ${number} ${name}`);
    return answer.promise.finally(() => this.#lookups.delete(number));
  }

  #hear(verb: string, number: number, words: string[]): void {
    if (verb === "take" || verb === "count") return this.#hearOfConversation(verb, number, words);
    const lookup = this.#lookups.get(number)!;
    if (verb === "address") lookup.addresses.push(words[0]);
    else if (verb === "found") lookup.resolve(lookup.addresses);
    else lookup.reject({ code: words[0] });
  }

  #hearOfConversation(verb: "take" | "count", number: number, words: string[]): void {
    const conversation = this.conversations.all.get(number);
    if (verb === "count") return conversation?.setCounts(Number(words[0]), Number(words[1]));
    const socket = conversation?.lend(words[0], () => this.#channel.send(`ended ${number}`));
    this.#channel.send(`socket ${number}`, socket);
  }
}
