import type { Manifest, Parameter } from "../manifest/mod.ts";
import { NineError } from "../../os/mod.ts";
import type { Stage } from "./pipeline.ts";

/**
 * A module's arguments after argv[0]: `NAME=VALUE` for each parameter that was given or has a default, in the
 * manifest's order, so that equal meanings have equal texts. A module without parameters in its manifest gets
 * what was written, as it is. EINVAL for an unknown parameter, or a value that does not fit.
 */
export function argvOf({ name, args, unquoted, yamlValues }: Stage, { parameters }: Manifest): string[] {
  if (parameters.length === 0) {
    if (args.some((arg) => arg.includes("\0"))) {
      throw new NineError("EINVAL", `An argument for ${name} has a NUL`);
    }
    return [...args];
  }
  const given = new Map<string, string>();
  for (let i = 0; i < args.length; i++) {
    const arg = args[i];
    const [parameter, value] = named(arg, parameters) ??
      (i === 0 && !yamlValues ? unnamed(arg, parameters[0]) : []);
    if (parameter === undefined) {
      const known = parameters.map(({ name }) => name).join(", ");
      throw new NineError(
        "EINVAL",
        `${JSON.stringify(arg)} for ${name}: its parameters are ${known}${
          yamlValues ? "" : advice(arg, parameters)
        }`,
      );
    }
    if (given.has(parameter.name)) {
      throw new NineError("EINVAL", `${parameter.name} for ${name} was given twice`);
    }
    if (yamlValues) {
      given.set(parameter.name, checked(spelling(value!, yamlValues[i], parameter), parameter, name));
      continue;
    }
    const parts = [value!];
    while (parameter.plain && i + 1 < args.length && !isLikeParameter(args[i + 1], parameters)) {
      parts.push(args[++i]);
    }
    // In `"id":1` the quotes are a part of the text.
    const losesQuotes = parts.length === 1 && (parameter.plain || parameter.type !== "string");
    const bare = losesQuotes && /^\s*["']/.test(value!) ? unquoted?.get(i) : undefined;
    given.set(parameter.name, checked(bare ?? parts.join(":"), parameter, name));
  }
  return parameters.flatMap((parameter) => {
    const value = given.get(parameter.name) ?? parameter.default;
    return value === undefined ? [] : [`${parameter.name}=${value}`];
  });
}

/** Text stays as it was typed. YAML's `0x10` or `True` get their plain spelling, and long numbers keep all digits. */
function spelling(written: string, value: string | number | boolean, { type }: Parameter): string {
  const mayBeRounded = typeof value === "number" && written.length > 15;
  return type === "string" || mayBeRounded ? written : String(value);
}

/** A mistyped parameter must be refused, and not become a part of the text before it. */
function isLikeParameter(arg: string, parameters: readonly Parameter[]): boolean {
  return /^\s*([a-z][\w -]*=|--?[a-z][a-z-]*$)/i.test(arg) ||
    parameters.some(({ name }) => name === arg.trim());
}

function advice(arg: string, parameters: readonly Parameter[]): string {
  const meant = parameters.find(({ name }) => name === arg.trim());
  if (meant) {
    return `. Write ${meant.name}=${
      meant.type === "boolean" ? "true" : "VALUE"
    }, or %3A for a colon in an argument`;
  }
  return parameters.some(({ type }) => type === "string") ? ". Write %3A for a colon in an argument" : "";
}

function named(arg: string, parameters: readonly Parameter[]): [Parameter, string] | undefined {
  const sign = arg.indexOf("=");
  // As in `sort: key=2`.
  const written = arg.slice(0, sign).trim();
  const parameter = sign < 0 ? undefined : parameters.find(({ name }) => name === written);
  return parameter && [parameter, arg.slice(sign + 1)];
}

/** For the first parameter, unless it looks like the name of another one. */
function unnamed(arg: string, first: Parameter): [Parameter, string] | [] {
  return first.type !== "string" && /^\s*[a-z][a-z0-9_-]*=/.test(arg) ? [] : [first, arg];
}

const FITS: Record<Parameter["type"], RegExp> = {
  string: /^[^\0]*$/s,
  integer: /^-?\d{1,18}$/,
  number: /^-?\d{1,18}(\.\d{1,18})?([eE][-+]?\d{1,3})?$/,
  boolean: /^(true|false)$/,
};

function checked(written: string, { name, type, values }: Parameter, module: string): string {
  const value = type === "string" ? written : written.trim();
  if (!FITS[type].test(value)) {
    throw new NineError(
      "EINVAL",
      `${name}=${JSON.stringify(value)} for ${module}: it must be of type ${type}${
        type === "boolean" ? ": true or false" : ""
      }`,
    );
  }
  if (values && !values.some((one) => String(one) === value)) {
    throw new NineError(
      "EINVAL",
      `${name}=${JSON.stringify(value)} for ${module}: it must be one of ${values.join(", ")}`,
    );
  }
  return value;
}
