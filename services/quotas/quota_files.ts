import { type FileServer, type MaybePromise, NineError, type RequestContext, then } from "../../9p/mod.ts";
import { ctl, type CtlFile, type CtlTree } from "../../servers/ctl/mod.ts";
import { fixedTree } from "../../node/mounts/fixed_tree.ts";
import { jsonText, statusText } from "../../node/service/status_text.ts";
import { isOwnerByName } from "../../node/users/mod.ts";
import { type Kind, parseSetting, type Rate, RATES, type Setting, SETTINGS, UNITS } from "./settings.ts";
import type { Quotas } from "./quotas.ts";
import { quotaIn } from "./edits.ts";
import type { ServiceContext } from "../../node/service/declaration.ts";

/** For each rate: its period, and the account that it limits. */
const RATE_FILES = {
  requests: { per: "second", account: "requests" },
  bandwidth: { per: "second", account: "bytes" },
  compute: { per: "minute", account: "computeMs" },
} as const satisfies Record<Rate, unknown>;

/** The name of a peer or a server. Its limits may be set before it has come. */
const PEER_OR_SERVER = /^(node|srv):[^\s/]+$/;

/** `/quota/{volumes,users}/NAME/SETTING`: reading tells use and limit, the owner writes the limit. */
export function quotaFiles(quotas: Quotas, node: ServiceContext): FileServer<object> {
  const { users, owned, audit } = node;
  const { dispatcher } = quotas;
  const { accounts } = dispatcher;
  const { principals } = users;
  const isUser = (name: string) => name === "none" || principals.user(principals.uid(name)) === name;
  /** Other users are listed once somebody has walked to them. */
  const walked = new Set<string>();
  // Any client of a trusting listener can make up names and numbers, so their accounts are not listed.
  const clients = () =>
    accounts.all.keys().filter((name) =>
      PEER_OR_SERVER.test(name) || isUser(name) && !name.startsWith("uid:")
    );
  const listed = () =>
    new Set([
      users.owner.name,
      ...Object.keys(node.config.users),
      ...quotas.limits.users.keys(),
      ...clients(),
      ...walked,
    ]);

  function folder(kind: Kind, name: string): CtlTree {
    const limit = () => quotas.limits[kind].get(name);
    const used = () => dispatcher.shareOf(accounts.open(name)).used(dispatcher.clock.now());

    /** A file and its `.json` twin. */
    function twins<T extends object>(file: string, state: () => MaybePromise<T>, text: (state: T) => string) {
      function read({ user }: RequestContext): MaybePromise<T> {
        if (
          kind === "volumes" || user.name === name || isOwnerByName(user, owned.uid)
        ) {
          return state();
        }
        throw new NineError("EACCES", `Only ${name} and the node's owner may read this quota`);
      }
      const setting = SETTINGS[kind].find((one) => one === file);
      const plain: CtlFile = {
        text: (call) => then(read(call), text),
        ...setting && { command: (line, call) => set(setting, line, call) },
      };
      return {
        [file]: plain,
        [`${file}.json`]: { text: (call: RequestContext) => then(read(call), jsonText) },
      };
    }

    async function set(setting: Setting, line: string, { user }: RequestContext): Promise<void> {
      const value = parseSetting(line, setting);
      const [verb, written] = setting === "priority"
        ? [setting, value ?? "normal"]
        : ["limit", value ?? "none"];
      const path = `/quota/${kind}/${name}/${setting}`;
      if (quotas.isDeclared(kind, name, setting)) {
        await node.configuration.edit(
          `limit ${path}`,
          (text) => quotaIn(text, [kind, name, setting], written),
        );
      } else await quotas.set(kind, name, setting, value);
      audit.recordCommand(user.name, `${verb} ${written}`, path);
    }

    const limitText = (state: { limit: number | null }) =>
      statusText({ ...state, limit: state.limit ?? "none" });
    const storage = UNITS.map((unit) =>
      twins(
        unit,
        async () => ({ used: await quotas.used(kind, name, unit), limit: limit()?.[unit] ?? null }),
        limitText,
      )
    );
    if (kind === "volumes") return Object.assign({}, ...storage);
    return Object.assign(
      {},
      ...storage,
      twins(
        "priority",
        () => ({ priority: limit()?.priority ?? "normal" }),
        ({ priority }) => `${priority}\n`,
      ),
      ...RATES.map((rate) => {
        const { per, account } = RATE_FILES[rate];
        return twins(rate, () => ({ used: used()[account], limit: limit()?.[rate] ?? null, per }), limitText);
      }),
      twins("used", () => ({ ...used() }), statusText),
    );
  }

  const folders = (kind: Kind, names: Iterable<string>) =>
    Object.fromEntries([...names].map((name) => [name, folder(kind, name)]));
  const files = ctl({
    volumes: () => folders("volumes", quotas.volumes.served()),
    users: () => folders("users", listed()),
  }, owned) as FileServer<object>;

  return {
    ...fixedTree(
      files,
      "/quota has a folder for each volume and user: write a limit to a file in it",
    ),
    walk(dir, name, call) {
      const mayAdd = () =>
        call.user.standing === "owner"
          ? isUser(name) || PEER_OR_SERVER.test(name) || accounts.all.has(name)
          : isUser(name) && !name.startsWith("uid:");
      if (files.name(dir) === "users" && mayAdd()) walked.add(name);
      return files.walk(dir, name, call);
    },
  };
}
