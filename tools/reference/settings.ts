/** Lists the keys of lux9.yaml, from their schemas. */
import { parse } from "yaml";
import { z } from "zod";
import { SERVICE_KEYS } from "../../services/declared.ts";
import { table } from "./table.ts";

type Schema = z.core.JSONSchema.JSONSchema;
type Meanings = Readonly<Record<string, string>>;

/** The meanings are not in the schemas, because every node would then load them. */
const MEANINGS = new URL("settings.yaml", import.meta.url);

export function settingTable(): string {
  return tableOfKeys(SERVICE_KEYS, parse(Deno.readTextFileSync(MEANINGS)));
}

/** Returns a row for each key, in the order of `meanings`. Throws unless both have the same keys. */
export function tableOfKeys(keys: z.ZodRawShape, meanings: Meanings): string {
  const root = z.toJSONSchema(z.object(keys), { unrepresentable: "any" });
  const found = Map.groupBy(keysBelow(root, ""), ([key]) => key);
  const missing = [...found.keys()].filter((key) => !meanings[key]);
  if (missing.length > 0) throw new Error(`Add a meaning for ${missing.join(", ")} to ${MEANINGS.pathname}`);
  const rows = Object.entries(meanings).map(([key, meaning]) => {
    const variants = found.get(key);
    if (!variants) throw new Error(`${key} is not a setting: remove it from ${MEANINGS.pathname}`);
    const values = new Set(variants.map(([, schema]) => formatType(schema) + formatDefault(schema)));
    const name = key.includes(".") ? `\`${key}\`` : `**\`${key}\`**`;
    return [name, [...values].join(", "), meaning];
  });
  return table(["Key", "Value", "Meaning"], rows);
}

/** Yields a key once for each variant of a union that has it. */
function* keysBelow(schema: Schema, path: string): Generator<[string, Schema]> {
  for (const variant of schema.anyOf ?? schema.oneOf ?? []) yield* keysBelow(variant, path);
  if (schema.items) yield* keysBelow(schema.items as Schema, `${path}[]`);
  if (schema.additionalProperties) yield* keysBelow(schema.additionalProperties as Schema, `${path}.*`);
  for (const [name, value] of Object.entries(schema.properties ?? {})) {
    const key = path ? `${path}.${name}` : name;
    yield [key, value as Schema];
    yield* keysBelow(value as Schema, key);
  }
}

function formatType(schema: Schema): string {
  const choices = schema.const === undefined ? schema.enum : [schema.const];
  if (choices) return choices.map((choice) => `\`${choice}\``).join(", ");
  if (schema.anyOf) return schema.anyOf.map(formatType).join(" or ");
  if (schema.type === "object") return "map";
  if (schema.type === "array") return `list${formatRange(schema.minItems ?? 0, schema.maxItems)}`;
  if (schema.exclusiveMinimum !== undefined) return `${schema.type} (>${schema.exclusiveMinimum})`;
  // A value that a function parses has no type in the schema.
  return `${schema.type ?? "scalar"}${formatRange(schema.minimum, schema.maximum)}`;
}

function formatRange(min: number | undefined, max: number | undefined): string {
  if (max === undefined || max === Number.MAX_SAFE_INTEGER) return min === undefined ? "" : ` (≥${min})`;
  return min === undefined ? ` (≤${max})` : ` (${min}–${max})`;
}

function formatDefault(schema: Schema): string {
  const text = JSON.stringify(schema.default);
  return [undefined, "[]", "{}", '""'].includes(text) ? "" : `; default \`${text}\``;
}
