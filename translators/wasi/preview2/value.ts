import type { Change } from "../../../9p/mod.ts";

/** The resources that a guest can hold. A resource's index here is its type for the engine. */
export const RESOURCES = [
  "input-stream",
  "output-stream",
  "pollable",
  "network",
  "error",
  "descriptor",
  "directory-entry-stream",
] as const;
export type Resource = typeof RESOURCES[number];

/** A result of a host function. A number is a u32, a bigint a u64, and `null` an option's `none`. */
export type Value =
  | boolean
  | number
  | bigint
  | string
  | null
  | Uint8Array
  | Value[]
  | { readonly tuple: Value[] }
  | { readonly record: Readonly<Record<string, Value>> }
  | { readonly some: Value }
  | { readonly flags: readonly string[] }
  | { readonly variant: string; readonly value?: Value }
  | { readonly enum: string }
  | { readonly isOk: boolean; readonly value?: Value }
  | { readonly resource: Resource; readonly id: number };

/** The arguments of a call, by position. The guest declares their types, so each method throws on another type. */
export interface CallArguments {
  u8(index: number): number;
  u64(index: number): bigint;
  /** Of a `result`. */
  isOk(index: number): boolean;
  bytes(index: number): Uint8Array;
  /** Of a string. Throws a WasiError unless it can be a path. */
  path(index: number, bytesMax?: number): string;
  /** The names of the flags that are set. */
  flags(index: number): string[];
  newTimestamp(index: number): Change["mtime"];
  /** Of a resource. */
  id(index: number): number;
  /** Of a list of resources. */
  ids(index: number): number[];
}
