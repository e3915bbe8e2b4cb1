import { within } from "../../../../lib/async/pause.ts";
import type { FetchSearch } from "../../../../state/volume/mod.ts";
import type { ConnectedPeers } from "../connected_peers.ts";
import type { Holders } from "./holders.ts";

/** An idle channel for reads on demand is closed after this long. */
const FETCH_MS = 30_000;
/** How many holders are asked at first, and at most at once. Each has to start its volume's Worker. */
const FIRST = 2;
const AT_ONCE_MAX = 16;
/** Once a channel is ready, the others of its round are waited for this long. */
const STRAGGLERS_MS = 200;

export interface FetchChannelsOptions {
  readonly met: ConnectedPeers;
  readonly holders: Holders;
}

/** Opens channels for a read on demand, to more holders each time that the last ones lacked the contents. */
export async function openFetchChannels(options: FetchChannelsOptions, search: FetchSearch): Promise<void> {
  const { met, holders } = options;
  const { asked } = search;
  const open = [...met].flatMap(({ peer, fetching }) => fetching === undefined ? [] : [peer.key]);
  const left = holders.sources().filter((key) => !asked.has(key));
  const count = Math.min(Math.max(FIRST, 3 * asked.size), AT_ONCE_MAX);
  const keys = asked.size === 0 && open.length > 0 ? open : left.slice(0, count);
  const first = Promise.withResolvers<void>();
  const all = Promise.all(keys.map(async (key) => {
    const isReady = await openChannel(options, key);
    asked.add(key);
    if (isReady) first.resolve();
  }));
  await Promise.race([all, first.promise]);
  await within(STRAGGLERS_MS, all);
  search.hasMore = left.some((key) => !asked.has(key));
}

async function openChannel({ met: peers, holders }: FetchChannelsOptions, key: string): Promise<boolean> {
  await holders.reach(key);
  const met = peers.find(key);
  const connection = met?.connections.at(-1);
  if (met === undefined || connection === undefined) return false;
  return await (met.fetching ??= new Promise<boolean>((ready) => {
    connection.exchange(
      { do: "fetch" },
      { request: { do: "fetch" }, onBegun: () => ready(true), silentMs: FETCH_MS },
    )
      .finally(() => {
        met.fetching = undefined;
        ready(false);
      });
  }));
}
