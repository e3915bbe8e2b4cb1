import { readdir } from "node:fs/promises";
import type { Measurements } from "../../../mesh/attestation/reports/mod.ts";
import type { RunningMesh } from "../../../mesh/runtime/mod.ts";
import { statIfThere } from "../../../os/mod.ts";
import { hashFile, sha256 } from "../../../node/releases/manifest/mod.ts";
import { modulesFolder } from "../../../node/home/mod.ts";
import { Attester } from "./attester.ts";
import { ownInstallation, ProgramFiles } from "../../../node/releases/program/mod.ts";
import { holdBootLog } from "../../../machine/mod.ts";
import { SignedReleases } from "./signed_releases.ts";
import type { ServiceContext } from "../../../node/service/declaration.ts";

export interface MeasuredParts {
  servers(): Measurements["servers"];
  /** The translator that the node uses under a name. */
  module(name: string): Promise<{ readonly hash: string }>;
}

/** The attester of a running node. */
export function attesterOf(node: ServiceContext, mesh: RunningMesh, parts: MeasuredParts): Attester {
  const program = new ProgramFiles(ownInstallation());
  const releases = new SignedReleases(node);
  let runtime: string | undefined;
  return new Attester({
    mesh,
    tpm: () => node.config.mesh?.tpm,
    holdBootLog,
    signedRelease: (...args) => releases.find(...args),
    async measure({ wantsFiles, wantsNames }) {
      const { files, ...release } = await program.measure();
      runtime ??= (await hashFile(Deno.execPath()))?.sha256 ?? "0".repeat(64);
      const shown = <T extends { name?: string }>(all: T[]) =>
        wantsNames ? all : all.map((one) => ({ ...one, name: undefined }));
      return {
        release: {
          version: String(node.status().version),
          arch: Deno.build.arch,
          ...release,
          ...wantsFiles && { files },
        },
        runtime,
        configuration: sha256(node.configuration.text),
        servers: shown(parts.servers()),
        modules: shown(await installedModules(modulesFolder(node.home), parts)),
      };
    },
  });
}

async function installedModules(folder: string, parts: MeasuredParts): Promise<Measurements["modules"]> {
  const modules: Measurements["modules"] = [];
  for (
    const name of (await readdir(folder, { withFileTypes: true })).filter((one) => !one.isFile()).map((
      { name },
    ) => name).sort()
  ) {
    if (!statIfThere(`${folder}/${name}/module.wasm`)) continue;
    modules.push({ name, sha256: await parts.module(name).then(({ hash }) => hash, () => undefined) });
  }
  return modules;
}
