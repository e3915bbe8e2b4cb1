import type { z } from "zod";

/** The keys that a schema knows at a path: of a value with several forms, those of all of them. */
export function keysAt(schema: z.core.$ZodType, path: readonly PropertyKey[]): string[] {
  let forms = formsOf(schema);
  for (const name of path) forms = forms.flatMap((form) => below(form, name).flatMap(formsOf));
  return [...new Set(forms.flatMap((form) => form.type === "object" ? Object.keys(form.shape) : []))];
}

type Def = z.core.$ZodTypes["_zod"]["def"];

function formsOf(schema: z.core.$ZodType): Def[] {
  const { def } = (schema as z.core.$ZodTypes)._zod;
  switch (def.type) {
    case "union":
      return def.options.flatMap(formsOf);
    case "optional":
    case "default":
    case "nullable":
      return formsOf(def.innerType);
    case "lazy":
      return formsOf(def.getter());
    case "pipe":
      return [def.in, def.out].flatMap(formsOf);
    default:
      return [def];
  }
}

function below(def: Def, name: PropertyKey): z.core.$ZodType[] {
  switch (def.type) {
    case "object":
      return Object.hasOwn(def.shape, name) ? [def.shape[String(name)]] : [];
    case "array":
      return [def.element];
    case "record":
      return [def.valueType];
    default:
      return [];
  }
}
