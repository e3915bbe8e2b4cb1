import { DescriptorChannel } from "../../lib/io/descriptor_channel.ts";
import type { Conversations } from "./conversations.ts";

/**
 * Lends the node the sockets of forwarded connections. The conversation stays, with its grant and its place in the limits.
 *
 *     node    take N USER       server  socket N, with the descriptor unless it refuses
 *     node    count N IN OUT    server  ended N
 */
export function handOver(conversations: Conversations, socket: number): Promise<void> {
  const node = new DescriptorChannel(socket);
  return node.receive(([verb, number, ...words]) => {
    const conversation = conversations.all.get(Number(number));
    if (verb === "count") return conversation?.setCounts(Number(words[0]), Number(words[1]));
    node.send(`socket ${number}`, conversation?.lend(words[0], () => node.send(`ended ${number}`)));
  });
}
