/**
 * Lists all that programs and scripts can rely on by name: exports, commands, flags, exit codes, routes and MCP tools.
 * At a release, from the release's own checkout:
 *
 *     deno run -A tests/released/surface.ts > tests/released/testdata/COMMIT.txt
 */
import { pathToFileURL } from "node:url";
import type { Command } from "commander";

/** Names by their owner: the flags and arguments of `command volume gc`, the names of `export ./9p`. */
export type Surface = Map<string, string[]>;

interface Operation {
  readonly operationId?: string;
  readonly parameters?: readonly { readonly name: string }[];
}

interface Schema {
  readonly properties?: Readonly<Record<string, unknown>>;
}

/** `root` is the checkout. */
export async function surfaceOf(root: URL): Promise<Surface> {
  const load = (path: string) => import(new URL(path, root).href);
  const surface: Surface = new Map();

  const { exports } = JSON.parse(await Deno.readTextFile(new URL("deno.json", root)));
  for (const [name, path] of Object.entries<string>(exports)) {
    const values = Object.keys(await load(path));
    surface.set(`export ${name}`, [...new Set([...values, ...exportedNames(new URL(path, root))])].sort());
  }

  const addCommand = (command: Command, line: string) => {
    surface.set(`command ${line}`, [
      ...command.options.flatMap(({ short, long, required, optional }) =>
        [short, long].flatMap((flag) =>
          flag === undefined ? [] : optional ? [flag, `${flag}=`] : [required ? `${flag}=` : flag]
        )
      ),
      ...command.registeredArguments.flatMap(({ variadic }, i) =>
        variadic ? [`$${i + 1}`, `$${i + 2}`] : `$${i + 1}`
      ),
    ]);
    for (const inner of command.commands) {
      for (const name of [inner.name(), ...inner.aliases()]) addCommand(inner, `${line} ${name}`);
    }
  };
  const { rootCommand } = await load("cli/dispatch.ts");
  addCommand(await rootCommand(() => true), "lux9");
  const exits = Object.entries<{ code: number }>((await load("cli/base/exit.ts")).EXITS);
  surface.set("exit codes", exits.map(([name, { code }]) => `${name}=${code}`));

  surface.set("faces", (await load("services/http/faces.ts")).FACES.map(({ at }: { at: string }) => at));
  const answer = await (await load("faces/api/mod.ts")).apiDocument({ version: "" }).request(
    "/api/openapi.json",
    {},
    { base: "" },
  );
  const { paths, components } = await answer.json();
  for (const [path, methods] of Object.entries<Record<string, Operation>>(paths)) {
    for (const [method, { operationId, parameters = [] }] of Object.entries(methods)) {
      surface.set(`route ${method.toUpperCase()} ${path}`, [
        `${operationId}()`,
        ...parameters.map(({ name }) => name),
      ]);
    }
  }
  for (const [name, { properties = {} }] of Object.entries<Schema>(components.schemas)) {
    surface.set(`schema ${name}`, Object.keys(properties));
  }
  const { READING_TOOLS } = await load("faces/mcp/reading_tools.ts");
  const { WRITING_TOOLS } = await load("faces/mcp/writing_tools.ts");
  for (const { name, input } of [...READING_TOOLS, ...WRITING_TOOLS]) {
    surface.set(`tool ${name}`, Object.keys(input.shape));
  }
  return surface;
}

/** The names in a module's `export` statements. Types are among them, which the loaded module does not have. */
function exportedNames(module: URL): string[] {
  const text = Deno.readTextFileSync(module);
  const listed = [...text.matchAll(/^export (?:type )?\{([^}]*)\}/gm)].flatMap(([, list]) => list.split(","));
  const declared = [...text.matchAll(/^export (?:interface|type) (\w+)/gm)].map(([, name]) => name);
  const passedOn = [...text.matchAll(/^export (?:type )?\* from "(.+)"/gm)]
    .flatMap(([, path]) => exportedNames(new URL(path, module)));
  return [...listed.flatMap((item) => /\w+$/.exec(item.trim()) ?? []), ...declared, ...passedOn];
}

export function parseSurface(text: string): Surface {
  return new Map(
    text.trimEnd().split("\n").map((line) => {
      const [owner, names] = line.split(/:(?: |$)/);
      return [owner, names.split(" ").filter((name) => name !== "")];
    }),
  );
}

if (import.meta.main) {
  for (const [owner, names] of await surfaceOf(pathToFileURL(`${Deno.cwd()}/`))) {
    console.log(`${owner}: ${names.join(" ")}`.trimEnd());
  }
}
