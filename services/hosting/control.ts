import { rm } from "node:fs/promises";
import { z } from "zod";
import { NineError, type RequestContext } from "../../9p/mod.ts";
import { splitWords } from "../../servers/ctl/mod.ts";
import { SERVER_ENTRY, SERVER_NAME, serverRemovedIn } from "../../node/config/mod.ts";
import { VOLUME_NAME } from "../../node/home/mod.ts";
import { jsonText } from "../../node/service/status_text.ts";
import { changeSettings, SETTINGS_CHANGE } from "./change_settings.ts";
import { addDevice, listDevices, removeDevice } from "./device_control.ts";
import { type HostedServers, sourceOf } from "./hosted_servers.ts";
import type { HostedServer } from "./server.ts";
import { foldersOf, hasSecret, writeSecret } from "./server_home.ts";
import { checkSwap, obeySwap, ROLLBACK_ORDER, SWAP_ORDER } from "./swap/mod.ts";
import { addServer } from "./add_server.ts";
import { DEVICE_ENTRY, DEVICE_NAME } from "./devices/settings.ts";
import { transferState } from "./state_transfer.ts";

const USAGE =
  "ls, log NAME, add NAME JSON, swap NAME [JSON], rollback NAME [JSON], set NAME JSON, export NAME ID, import NAME ID, rm NAME [purge], start NAME, stop NAME, restart NAME, secret NAME JSON, dev-ls, dev-add NAME JSON or dev-rm NAME; check-swap, check-rollback, check-set, check-export, check-import, check-rm and check-secret change nothing";

/** Answers a line of `/servers.ctl` with JSON. A server's entry or a secret follows its name as JSON, as it is or quoted as one word. */
export async function answerControl(
  servers: HostedServers,
  line: string,
  { user }: RequestContext,
): Promise<string> {
  const [, verb, name = "", rest = ""] = /^(\S*)(?:\s+(\S+))?(?:\s+(.*))?$/s.exec(line.trim())!;
  const answer = await obey(servers, verb, name, rest.startsWith("'") ? splitWords(rest)[0] : rest);
  if (!["ls", "log", "dev-ls"].includes(verb) && !verb.startsWith("check-")) {
    // The rest of the line may be a secret.
    const action = `server ${verb} ${name}`;
    servers.node.audit.recordCommand(user.name, action, "/servers.ctl");
  }
  return jsonText(answer);
}

async function obey(servers: HostedServers, verb: string, name: string, rest: string): Promise<unknown> {
  switch (verb) {
    case "ls":
      return [...servers.all.values()].map(rowOf);
    case "log":
      return (servers.all.get(name)?.log ?? servers.failedLogs.get(name) ?? servers.required(name).log)
        .text();
    case "add": {
      checked(SERVER_NAME, name, "The server's name");
      const warning = await addServer(servers, name, checked(SERVER_ENTRY, parseJson(rest), "The server"));
      return { ...rowOf(servers.required(name)), warning };
    }
    case "swap":
    case "check-swap":
    case "rollback":
    case "check-rollback": {
      const isSwap = verb.endsWith("swap");
      const server = servers.required(name);
      const schema = isSwap ? SWAP_ORDER : ROLLBACK_ORDER;
      const { probation, ...given } = checked(schema, parseJson(rest || "{}"), `The ${verb}`);
      const source = Object.keys(given).length > 0 ? checked(SERVER_ENTRY, given, "The swap") : undefined;
      const wanted = isSwap ? source : "previous";
      if (verb.startsWith("check-")) {
        return { from: sourceOf(server.entry), to: sourceOf(await checkSwap(server, servers.node, wanted)) };
      }
      const swapped = await obeySwap(server, servers.node, wanted, probation);
      return { ...rowOf(server), ...swapped };
    }
    case "set":
    case "check-set": {
      const change = checked(SETTINGS_CHANGE, parseJson(rest), "The change");
      const changed = await changeSettings(servers, name, change, verb === "check-set");
      return { ...rowOf(servers.required(name)), changed };
    }
    case "export":
    case "check-export":
    case "import":
    case "check-import":
      return await transferState(servers, verb, name, rest);
    case "check-rm":
      await checkRemovable(servers, name, rest === "purge");
      return {};
    case "rm":
      if (rest === "" || rest === "purge") return await remove(servers, name, rest === "purge");
      break;
    case "start":
    case "restart": {
      const server = servers.required(name);
      if (verb === "restart") server.swaps.idleState = undefined;
      if (verb === "restart" || !server.isServing) server.restart();
      await server.whenServing(undefined, 1);
      return rowOf(server);
    }
    case "stop": {
      const server = servers.required(name);
      server.child.send("stop");
      await server.child.stopped();
      return rowOf(server);
    }
    case "dev-ls":
      return listDevices(servers);
    case "dev-add":
      checked(DEVICE_NAME, name, "The device's name");
      return await addDevice(servers, name, checked(DEVICE_ENTRY, parseJson(rest), "The device"));
    case "dev-rm":
      return await removeDevice(servers, name);
    case "check-secret":
    case "secret": {
      checked(z.string().regex(VOLUME_NAME), name, "The secret's name");
      if (verb === "check-secret") return { isStored: await hasSecret(servers.node.home, name) };
      await writeSecret(
        servers.node.home,
        name,
        checked(z.string().nullable(), parseJson(rest), "The secret"),
      );
      const granted = [...servers.all.values()].filter(({ entry }) => entry.grants?.secrets?.includes(name));
      for (const { swaps } of granted) {
        // A spare has read its secrets already.
        swaps.dropSpare();
        swaps.keepSpare();
      }
      return {
        granted: granted.map(({ name }) => name),
        running: granted.filter(({ instance }) => instance).map(({ name }) => name),
      };
    }
  }
  throw new NineError("EINVAL", `${JSON.stringify(verb.slice(0, 40))}: write ${USAGE}`);
}

function rowOf({ name, entry, child, instance, lastError }: HostedServer): Record<string, unknown> {
  return {
    name,
    at: entry.at ?? entry.part ?? null,
    kind: entry.module ? "module" : entry.exec ? "exec" : "builtin",
    source: entry.builtin ?? sourceOf(entry),
    state: child.state.phase.name,
    pid: instance?.pid ?? null,
    restarts: child.state.restarts,
    version: instance?.launch?.version ?? entry.version ?? null,
    ...lastError && { trouble: lastError },
  };
}

/** Keeps the server's state, unless it is to be purged. That also works for a server that was removed earlier. */
async function checkRemovable(servers: HostedServers, name: string, purges: boolean): Promise<void> {
  const { config, home } = servers.node;
  const { top } = foldersOf(home, checked(SERVER_NAME, name, "The server's name"));
  if (config.servers?.[name] !== undefined) {
    const needing = [...servers.all.values()].find(({ entry }) => entry.needs?.includes(name));
    if (needing) throw new NineError("EBUSY", `The server ${needing.name} needs ${name}: remove that first`);
  } else if (servers.all.has(name)) {
    const { part } = servers.required(name).entry;
    const advice = part?.startsWith("/dev/") ? "use lux9 dev rm" : "remove it there, and run lux9 apply";
    throw new NineError("EINVAL", `${name} serves ${part ?? "a mount"} of lux9.yaml: ${advice}`);
  } else if (!purges || !await Deno.stat(top).catch(() => false)) servers.required(name);
}

async function remove(servers: HostedServers, name: string, purges: boolean) {
  await checkRemovable(servers, name, purges);
  const { configuration, config, home } = servers.node;
  const { top, state, history } = foldersOf(home, name);
  if (config.servers?.[name] !== undefined) {
    await configuration.edit(`server rm ${name}`, (text) => serverRemovedIn(text, name));
  }
  await rm(purges ? top : history, { recursive: true, force: true });
  // Only an empty folder goes.
  await Deno.remove(state).catch(() => {});
  return await Deno.stat(state).then(() => ({ keptState: state }), () => ({}));
}

function parseJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    // The parser's message quotes the text, which may be a secret.
    throw new NineError("EINVAL", `The text after the name is not JSON: write ${USAGE}`);
  }
}

function checked<T>(schema: z.ZodType<T>, value: unknown, what: string): T {
  const { data, error } = schema.safeParse(value);
  if (error === undefined) return data;
  const problems = error.issues.map(({ path, message }) =>
    [path.join("."), message].filter(Boolean).join(": ")
  );
  throw new NineError("EINVAL", `${what} is not valid: ${problems.join("; ")}`);
}
