import { type Config, type HttpListen, KEYS, parseHttpListen, refusal } from "../../node/config/mod.ts";
import { ignoreErrno, NineError, reasonOf } from "../../os/mod.ts";
import { loadPathLocks, type PathLock } from "../../namespace/mod.ts";
import { httpFolder, socketOf } from "../../node/home/mod.ts";
import { type RunningHttp, startHttp } from "./mod.ts";
import { addRemark, listChanges, withFlags, without } from "../../node/service/changes.ts";
import { listeners } from "../base/listeners/service.ts";
import { declareService } from "../../node/service/declaration.ts";
import { outbound } from "../base/outbound/service.ts";
import { users } from "../base/users/service.ts";
import { Serial } from "../../lib/async/serial.ts";
import { splitWords } from "../../servers/ctl/mod.ts";
import { hasAddress, missingAddressText, waitingText } from "../../lib/io/own_address.ts";
import { AtFirstUse } from "../../node/service/at_first_use.ts";
import { freePort, keepPort, keptPort } from "./loopback.ts";
import { folders } from "../folders/service.ts";
import { volumes } from "../volumes/service.ts";

const loadMarks = (): Promise<typeof import("./source_marks.ts")> =>
  import(import.meta.resolve("./source_marks.ts"));

const USAGE = "http loopback [off]";

/**
 * Serves the faces where `http` in lux9.yaml and `--http` say. Their Worker is a client of the home's own socket. A change of
 * its listeners or of the users replaces the Worker. The line `http loopback` of `/ctl` adds a listener, which outlasts restarts.
 */
export const http = declareService({
  name: "http",
  needs: { folders, listeners, outbound, users, volumes },
  keys: { http: KEYS.http },
  paths: { "http.outer": { kind: "control" }, "http.links": { kind: "control" } },
  home: ["http"],
  async start(node, needs) {
    const { home, config, launch, onRested } = node;
    const marks = new AtFirstUse(async () =>
      new (await loadMarks()).SourceMarks({
        home,
        config: () => node.config,
        folders: needs.folders.declared,
        async volumeId(name) {
          const store = await ignoreErrno(["ENOENT"], needs.volumes.volumes.store(name));
          return store && String(store.index.meta("volume"));
        },
      })
    );
    node.namespace.markSources(async (path, isDirectory) => (await marks.get()).at(path, isDirectory));
    const locks = new AtFirstUse(async () =>
      new (await loadPathLocks()).PathLocks(node.namespace, {
        call: node.call,
        // Below /n are other nodes' trees, which have the same names at their tops.
        isControl: (names) => node.paths.isControl(names[names[0] === "n" ? 2 : 0] ?? ""),
        onBroken: (token) => running?.breakLock(token),
      })
    );
    const enforceLock = async (token: string, lock: PathLock | undefined) =>
      lock ? await (await locks.get()).set(token, lock) : (await locks.get()).delete(token);
    let running: RunningHttp | undefined;
    let served = { texts: [] as string[], users: needs.users.running() };
    let applied: Config = config;
    let loopbackPort = await keptPort(home);
    const loopback = () => loopbackPort === undefined ? [] : [`127.0.0.1:${loopbackPort}`];
    const serial = new Serial();
    const wanted = ({ http = [] }: Config) =>
      launch && launch.onlySocket === undefined ? withLoopback(withFlags(http, launch.http ?? [])) : [];
    const withLoopback = (texts: readonly string[]) => [...texts, ...without(loopback(), texts)];
    const changes = (next: Config) =>
      listChanges("http", served.texts, wanted(next), ["serve", "stop serving"]);

    async function apply(config: Config): Promise<void> {
      applied = config;
      const known = needs.users.running();
      const web = needs.outbound.webSettings();
      running?.configureWeb(web);
      if (changes(config).length === 0 && served.users === known) return;
      // A listener that stays keeps the port that it got for port 0.
      const ports = served.texts.map((text, i) => ({ text, port: running!.listening().ports[i] }));
      const listens = wanted(config).map((text) => {
        const at = ports.findIndex((one) => one.text === text);
        return {
          ...parseHttpListen(text),
          ...at !== -1 && { port: ports.splice(at, 1)[0].port },
          waitsForPort: loopback().includes(text),
        };
      });
      await running?.stop();
      running = undefined;
      served = { texts: [], users: known };
      // Without a listener, no client could save or unlock.
      if (listens.length === 0) return node.namespace.gate.locks?.clear();

      running = await startHttp(
        {
          listens,
          home,
          socket: socketOf(home),
          folder: httpFolder(home),
          version: launch!.version,
          users: { users: known.users, groups: known.groups },
        },
        web,
        { onRested, enforceLock },
      );
      served.texts = wanted(config);
    }

    async function switchLoopback(isOn: boolean): Promise<void> {
      const before = loopbackPort;
      loopbackPort = isOn ? before ?? freePort() : undefined;
      try {
        await apply(applied);
        await keepPort(home, loopbackPort);
      } catch (thrown) {
        loopbackPort = before;
        await apply(applied);
        throw thrown;
      }
    }

    await apply(config);
    const waiting = () => running?.listening().waiting ?? [];
    const urls = () => without(running?.listening().urls ?? [], waiting().map(({ address }) => address));
    return {
      urls,
      waiting,
      usage: USAGE,
      commands: {
        http(line) {
          const match = /^http loopback( off)?$/.exec(splitWords(line).join(" "));
          if (match) return serial.run(() => switchLoopback(!match[1]));
          throw new NineError("EINVAL", `${JSON.stringify(line)}: write ${USAGE}`);
        },
      },
      files: {
        // The command stores a link itself, and learns here that this node serves the links to folders that it makes.
        // The commands of 0.7.0 make no link to a folder without this file.
        "http.links": { isListed: false, text: () => "folders\n" },
        "http.outer": {
          isListed: false,
          text: () => `${JSON.stringify(running?.listening().outerUrls ?? [])}\n`,
        },
      },
      status: () => ({
        ...running && { http: urls() },
        ...loopbackPort !== undefined && { httpLoopbackPort: loopbackPort },
        ...waiting().length > 0 && { httpWaiting: waitingText(waiting()) },
        ...running?.troubles().length && { httpTrouble: running.troubles().join("; ") },
      }),
      async verify(next) {
        const planned = changes(next);
        for (const [i, text] of wanted(next).entries()) {
          if (served.texts.includes(text)) continue;
          try {
            const listen = parseHttpListen(text);
            probeCertificate(listen);
            if (await hasAddress(listen.hostname)) probePort(listen, running?.listening().ports ?? []);
            else addRemark(planned, `serve ${text}`, missingAddressText(listen.hostname));
          } catch (thrown) {
            throw refusal(next, ["http", i], thrown, text);
          }
        }
        return planned;
      },
      apply: (config) => serial.run(() => apply(config)),
      stop: () => serial.run(() => running?.stop()),
    };
  },
});

/** The two probes throw the common reasons why a listener would not open, before the running Worker is stopped for it. */
function probeCertificate({ tls }: HttpListen): void {
  if (tls.by !== "files") return;
  for (const file of [tls.cert, tls.key]) Deno.openSync(file).close();
}

function probePort({ hostname, port }: HttpListen, ownPorts: readonly number[]): void {
  try {
    if (!ownPorts.includes(port)) Deno.listen({ hostname, port }).close();
  } catch (thrown) {
    if (!(thrown instanceof Deno.errors.AddrInUse)) throw new NineError("EACCES", reasonOf(thrown));
    throw new NineError("EBUSY", "the port is in use: stop the program that has it, or choose another port");
  }
}
