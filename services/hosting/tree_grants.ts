import type { Action, Rule } from "../../policies/mod.ts";
import type { Config } from "../../node/config/mod.ts";

const READING: readonly Action[] = ["read", "compute"];
const WRITING: readonly Action[] = [...READING, "write", "create", "remove", "setattr"];

/**
 * The servers' `grants.tree` as rules of the policy, so that a grant passes over permission bits and a written deny still wins.
 * The scopes of a server's session confine it to the same paths. With a grant of `/borrows`, it may borrow what it may write.
 */
export function grantRules({ servers = {} }: Config): Rule[] {
  return Object.entries(servers).flatMap(([name, { grants }]) =>
    (grants?.tree ?? []).flatMap(({ path, write }, _, all) => {
      const borrows = all.some((one) => one.write && one.path === "/borrows");
      const writing: readonly Action[] = borrows ? [...WRITING, "borrow"] : WRITING;
      const rule = (actions: readonly Action[], glob: string): Rule => ({
        effect: "allow",
        actions,
        who: [`srv:${name}`],
        except: [],
        paths: [glob],
        place: `servers.${name}.grants.tree in lux9.yaml`,
        isAgreed: false,
      });
      // The folders on the way may be closed to others.
      return [rule(write ? writing : READING, path.replace(/[*?[\]{}\\]/g, "\\$&")), rule(["walk"], "/")];
    })
  );
}
