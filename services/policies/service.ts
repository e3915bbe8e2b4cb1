import { join } from "node:path";
import { exported } from "../exported/service.ts";
import { log } from "../base/log/service.ts";
import { mountOnDemand } from "../../node/service/mount_on_demand.ts";
import { mounts } from "../mounts/service.ts";
import { PolicyReports } from "../../node/policies/policy_reports.ts";
import { refused } from "../base/refused/service.ts";
import { declareService, type Server } from "../../node/service/declaration.ts";
import type { VaultsHook } from "./sync_losses.ts";
import { isPresent } from "../../os/mod.ts";

const loadPolicies = (): Promise<typeof import("./mod.ts")> => import(import.meta.resolve("./mod.ts"));

/** The most warnings that are logged for one file. `lux9 policy test` lists all. */
const WARNINGS_MAX = 20;

/** `/policies`: who may do what where. */
export const policyFiles = declareService({
  name: "policies",
  needs: { log, exported, mounts, refused },
  paths: { policies: { kind: "control", openTo: ["translators"] } },
  home: ["policies.d"],
  async start(node, { log, exported: { exports }, refused }) {
    const { home, policies, owned } = node;
    // Not `policies`: lux9.yaml may serve a folder of that name in the home.
    const folder = join(home, "policies.d");
    const warn = (path: string, reason: string) =>
      log.error({ user: owned.uid, request: "policy", path, code: "warning", reason });

    const vaults: VaultsHook = {};
    const adviser = async () => new (await loadPolicies()).Adviser(node, exports, vaults);
    let loaded: Promise<Server> | undefined;
    const load = () =>
      loaded ??= loadPolicies().then(async ({ policyFolder, StoredPolicies }) => {
        const reports = new PolicyReports(owned.uid, refused.texts, warn);
        const stored = new StoredPolicies(folder, policies, await adviser(), reports);
        await stored.load();
        return policyFolder(stored, node);
      });

    policies.refused.subscribe((user, path, reason) =>
      log.error({ user, request: "sync", path, code: "EACCES", reason })
    );
    policies.written.subscribe(async (rules) => {
      const warnings = await (await adviser()).warnings(rules, policies.policy);
      const more = warnings.splice(WARNINGS_MAX).length;
      if (more > 0) warnings.push(`${more} more: lux9 policy test lists them`);
      for (const warning of warnings) warn(rules[0].place.replace(/:\d+:\d+$/, ""), warning);
    });

    policies.checkAgreed = async (name, text) =>
      (await adviser()).refuseDeadDenials({ name, label: `/agreed/policies/${name}`, text, isAgreed: true });

    if (isPresent(folder)) await load();
    await mountOnDemand(node, "policies", 0o700, load);
    return {
      vaults,
      /** The denials in force that protect nothing, each with its place and correction. */
      async deadDenials(): Promise<string[]> {
        const hasDenials = policies.policy.rules.some(({ effect }) => effect === "deny");
        return hasDenials ? await (await adviser()).deadDenials() : [];
      },
    };
  },
});
