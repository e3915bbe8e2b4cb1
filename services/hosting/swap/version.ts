import { z } from "zod";
import type { WantedServer } from "../../../node/config/mod.ts";
import { BUILT_IN_SERVERS } from "../../../node/config/schema/built_in_servers.ts";

/** The keys of a server's entry that a swap replaces. Grants, limits and options stay as lux9.yaml has them. */
export type Code = Pick<WantedServer, "module" | "exec" | "builtin" | "version">;

export const CODE: z.ZodType<Code> = z.strictObject({
  module: z.string().optional(),
  exec: z.array(z.string()).optional(),
  builtin: z.enum(BUILT_IN_SERVERS).optional(),
  version: z.string().regex(/^[0-9a-f]+$/).optional(),
});

/** All four keys, so that spreading it over an entry removes those of the code before. */
export function codeOf({ module, exec, builtin, version }: Code): Code {
  return { module, exec, builtin, version };
}

/** One version of a server's code. `versions.ts` finds its copy in the home, whatever has become of its source files. */
export class Version {
  readonly code: Code;
  readonly id: string;

  constructor(code: Code) {
    this.code = codeOf(code);
    this.id = JSON.stringify(this.code);
  }

  toString(): string {
    const { module, exec, builtin, version } = this.code;
    return (module ?? exec?.join(" ") ?? `built-in ${builtin}`) + (version ? ` (${version})` : "");
  }
}
