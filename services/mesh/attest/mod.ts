/**
 * Attestation in a node: what it measures of itself, and the levels that its exports and shares require of members.
 *
 * @module
 */
import type { Exports } from "../../../mesh/remote_trees/exports/mod.ts";
import type { RunningMesh } from "../../../mesh/runtime/mod.ts";
import { AttestedMembers } from "./attested_members.ts";
import type { Attester } from "./attester.ts";
import type { MeasuredParts } from "./attester_of.ts";
import type { ServiceContext } from "../../../node/service/declaration.ts";

export { answerAttestLine } from "./attest_line.ts";
export type { AttestedMembers, MeasuredParts };

/** The mesh part of a node, which also keeps `exports` informed. The code that measures and judges is loaded at its first use. */
export function attestedMembers(
  node: ServiceContext,
  mesh: RunningMesh,
  { exports, onError, ...parts }: MeasuredParts & {
    exports: Exports;
    onError(node: string, reason: string): void;
  },
): AttestedMembers {
  const load = (): Promise<typeof import("./attester_of.ts")> =>
    import(import.meta.resolve("./attester_of.ts"));
  let attester: Promise<Attester> | undefined;
  const attested = new AttestedMembers({
    mesh,
    onError,
    exports: () => node.policies.inForce(node.config).export ?? [],
    attester: () => attester ??= load().then(({ attesterOf }) => attesterOf(node, mesh, parts)),
  });
  attested.judged.subscribe(() =>
    exports.setAttested((node, level) =>
      mesh.kept.members.some(({ name, key }) => name === node && attested.meets(key, level))
    )
  );
  return attested;
}
