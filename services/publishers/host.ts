import type { RunningMesh } from "../../mesh/runtime/mod.ts";
import type { Configuration } from "../../node/config/mod.ts";
import type { Module } from "../../translators/library/mod.ts";

/** The parts of a node that this service uses. */
export interface Host {
  readonly home: string;
  /** The service's folder in the home. */
  readonly folder: string;
  readonly configuration: Configuration;
  readonly started: Promise<void>;
  mesh(): RunningMesh | undefined;
  /** The names in `translatorsFrom`. */
  trusted(): readonly string[];
  module(name: string): Promise<Module>;
}

/** It brings tuf-js, which a node that only compares versions does not need. */
export function loadRegistry(): Promise<typeof import("./registry.ts")> {
  return import(import.meta.resolve("./registry.ts"));
}
