import { rm } from "node:fs/promises";
import { evictOldest } from "../../lib/evict_oldest.ts";
import { errnoOf, isPresent, NineError, reasonOf } from "../../os/mod.ts";
import { type ServerEntry, serverIn } from "../../node/config/mod.ts";
import type { HostedServers } from "./hosted_servers.ts";
import { foldersOf } from "./server_home.ts";
import { ServerLog } from "./server_log.ts";
import { StateCopy } from "./swap/mod.ts";
import { keepVersion } from "./versions.ts";
import { withStartAdvice } from "./programs/mod.ts";

const FAILED_LOGS_MAX = 16;

/** Adds a server on the owner's word, and returns a warning if there is one. If it does not start, only its log remains. */
export async function addServer(
  servers: HostedServers,
  name: string,
  given: ServerEntry,
): Promise<string | undefined> {
  const { configuration, home } = servers.node;
  requireFree(servers, name, given);
  if (servers.adding.has(name)) throw new NineError("EEXIST", `A server ${name} is being added already`);
  const { top, state } = foldersOf(home, name);
  const isNew = !isPresent(top);
  const inherited = isPresent(state) && !given.builtin ? new StateCopy(state) : undefined;
  let log = new ServerLog();
  let startFailure: unknown;
  let warning: string | undefined;
  servers.failedLogs.delete(name);
  servers.adding.set(name, async (server) => {
    log = server.log;
    await inherited?.putBack();
    // A state that is too large for a copy can still be used again.
    await inherited?.take().catch((thrown) => log.add("lux9", reasonOf(thrown)));
    inherited?.setDue(false);
    try {
      await server.whenServing(undefined, 1);
    } catch (thrown) {
      startFailure = thrown;
      server.child.send("stop");
      await server.child.stopped();
      inherited?.setDue(true);
      await inherited?.putBack();
      throw thrown;
    }
  });
  try {
    const entry = { ...given, version: await keepVersion(home, name, given, (text) => warning = text) };
    await configuration.edit(`server add ${name}`, (text) => {
      requireFree(servers, name, given);
      if (configuration.parse(text).servers?.[name] === undefined) return serverIn(text, name, entry);
      throw new NineError("EEXIST", `lux9.yaml has a server ${name} that was never applied: run lux9 apply`);
    });
    return warning;
  } catch (thrown) {
    if (warning) log.add("lux9", warning);
    log.add("lux9", `not added: ${reasonOf(startFailure ?? thrown)}`);
    evictOldest(servers.failedLogs.set(name, log), FAILED_LOGS_MAX);
    if (isNew && !servers.all.has(name)) await rm(top, { recursive: true, force: true });
    if (!startFailure || servers.all.has(name)) throw thrown;
    throw new NineError(
      errnoOf(thrown),
      `${withStartAdvice(reasonOf(startFailure), given)}. It was not added: see lux9 server logs ${name}`,
    );
  } finally {
    servers.adding.delete(name);
  }
}

function requireFree(servers: HostedServers, name: string, { at }: ServerEntry): void {
  if (servers.all.has(name)) {
    throw new NineError(
      "EEXIST",
      `There is a server ${name} already: lux9 server set ${name} changes its grants and options, and lux9 server swap ${name} its code`,
    );
  }
  const isTaken = servers.all.values().some(({ entry }) => entry.at === at) ||
    servers.node.namespace.mounts().some(({ path }) => path === at);
  if (at && isTaken) {
    throw new NineError("EEXIST", `Something is mounted at ${at} already: choose another path`);
  }
}
