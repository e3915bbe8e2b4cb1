import { exists } from "../../os/mod.ts";
import { type Change, refusal } from "../../node/config/mod.ts";
import { declareService } from "../../node/service/declaration.ts";
import { requireUnscopedOwner } from "../../node/users/mod.ts";
import { PACKAGE_KEYS, pinIn } from "../../node/config/schema/package_pins.ts";

const load = (): Promise<typeof import("./mod.ts")> => import(import.meta.resolve("./mod.ts"));

/** The keys `registries` and `translators`: where packages come from, and the translators that are pinned. */
export const packages = declareService({
  name: "packages",
  keys: PACKAGE_KEYS,
  home: ["packages", "registry"],
  async start(node) {
    const { home } = node;
    let { registries = {}, translators = {} } = node.config;
    let errors: string[] = [];
    async function apply(config: typeof node.config): Promise<void> {
      ({ registries = {}, translators = {} } = config);
      const isUsed = Object.keys(translators).length > 0 || exists(`${home}/packages`);
      errors = isUsed ? await (await load()).applyTranslators(home, translators) : [];
    }
    await apply(node.config);
    return {
      commands: {
        async registry(line, call) {
          requireUnscopedOwner(call, "install packages");
          await (await load()).obeyRegistry(node.configuration, line);
          node.audit.recordCommand(call.user.name, line, "/ctl");
          // A package that was fetched again changes nothing in lux9.yaml.
          if (errors.length > 0) await apply(node.config);
        },
      },
      status: () => errors.length > 0 ? { packageTrouble: errors.join("; ") } : {},
      async verify(next) {
        for (const [name, folder] of Object.entries(next.translators ?? {})) {
          if (folder === translators[name]) continue;
          await (await load()).checkTranslator(home, name, folder).catch((thrown) => {
            throw refusal(next, ["translators", name], thrown);
          });
        }
        return [
          ...changes(
            "registries",
            registries,
            next.registries,
            (name, { source }) => `registry ${name} at ${source}`,
          ),
          ...changes(
            "translators",
            translators,
            next.translators,
            (name, folder) => `translator ${name} ${pinIn(folder)!.version}`,
          ),
        ];
      },
      apply,
    };
  },
});

function changes<T>(
  key: string,
  before: Record<string, T>,
  after: Record<string, T> | undefined,
  describe: (name: string, value: T) => string,
): Change[] {
  const [old, next] = [before, after ?? {}].map((all) => new Map(Object.entries(all)));
  return [...new Map([...old, ...next])].flatMap(([name, value]) => {
    if (JSON.stringify(old.get(name)) === JSON.stringify(next.get(name))) return [];
    const action = !old.has(name) ? "add" : next.has(name) ? "change" : "remove";
    return [{
      key,
      action,
      text: `${action === "change" ? "change to" : action} the ${describe(name, value)}`,
    }];
  });
}
