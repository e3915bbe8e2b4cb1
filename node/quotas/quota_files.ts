import { type Call, type FileServer, NineError } from "../../9p/mod.ts";
import type { Auditor } from "../../namespace/mod.ts";
import { ctl, type CtlFile, type CtlOptions, type CtlTree } from "../../servers/ctl/mod.ts";
import { type Config, type Configuration, quotaIn } from "../config/mod.ts";
import { fixedTree } from "../fixed_tree.ts";
import { jsonText } from "../status_text.ts";
import type { Users } from "../users/mod.ts";
import { type Kind, parseLimit, type Unit, UNITS } from "./limits.ts";
import type { Quotas } from "./quotas.ts";

interface QuotaNode {
  readonly config: Config;
  readonly configuration: Configuration;
  readonly users: Users;
  readonly owned: CtlOptions;
  readonly audit: Auditor;
}

/** `/quota/{volumes,users}/NAME/{bytes,files}`: reading tells use and limit, the owner writes the limit. */
export function quotaFiles(quotas: Quotas, node: QuotaNode): FileServer<object> {
  const { users, owned, audit } = node;
  /** The machine's other users are listed once somebody has walked to them. */
  const walked = new Set<string>();
  const listed = () =>
    new Set([users.owner.name, ...Object.keys(node.config.users), ...quotas.limits.users.keys(), ...walked]);

  function folder(kind: Kind, name: string): CtlTree {
    async function state(unit: Unit, { user }: Call) {
      if (kind === "users" && user.standing !== "owner" && user.name !== name && user.name !== owned.uid) {
        throw new NineError("EACCES", `Only ${name} and the node's owner may read this quota`);
      }
      return {
        used: await quotas.used(kind, name, unit),
        limit: quotas.limits[kind].get(name)?.[unit] ?? null,
      };
    }
    return Object.fromEntries(UNITS.flatMap((unit): [string, CtlFile][] => [
      [unit, {
        text: (call) =>
          state(unit, call).then(({ used, limit }) => `used ${used}\nlimit ${limit ?? "none"}\n`),
        async command(line, { user }) {
          const limit = parseLimit(line, unit);
          const path = `/quota/${kind}/${name}/${unit}`;
          if (quotas.isDeclared(kind, name, unit)) {
            await node.configuration.edit(
              `limit ${path}`,
              (text) => quotaIn(text, [kind, name, unit], limit),
            );
          } else await quotas.set(kind, name, unit, limit);
          audit.record({
            user: user.name,
            action: `limit ${limit ?? "none"}`,
            path,
            effect: "allow",
            rule: "owner",
          });
        },
      }],
      [`${unit}.json`, { text: (call) => state(unit, call).then(jsonText) }],
    ]));
  }

  const folders = (kind: Kind, names: Iterable<string>) =>
    Object.fromEntries([...names].map((name) => [name, folder(kind, name)]));
  const files = ctl({
    volumes: () => folders("volumes", quotas.volumes.served()),
    users: () => folders("users", listed()),
  }, owned) as FileServer<object>;

  const { principals } = users;
  const isUser = (name: string) => name === "none" || principals.user(principals.uid(name)) === name;

  return {
    ...fixedTree(
      files,
      "/quota has a folder for each volume and user: write a limit to bytes or files in it",
    ),
    walk(dir, name, call) {
      const mayAdd = call.user.standing === "owner" || !name.startsWith("uid:");
      if (files.name(dir) === "users" && mayAdd && isUser(name)) walked.add(name);
      return files.walk(dir, name, call);
    },
  };
}
