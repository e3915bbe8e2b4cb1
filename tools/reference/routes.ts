/** Lists the routes of the HTTP API, from its OpenAPI document. */
import { apiDocument } from "../../faces/api/mod.ts";
import type { FaceNode } from "../../faces/http/mod.ts";
import { table } from "./table.ts";

type Paths = Record<string, Record<string, { readonly summary?: string }>>;

export async function routeTable(): Promise<string> {
  // Only the routes' handlers use the rest of the node.
  const app = apiDocument({ version: "" } as FaceNode);
  const response = await app.request("/api/openapi.json", {}, { base: "" });
  const { paths }: { paths: Paths } = await response.json();
  const rows = Object.keys(paths).sort().flatMap((path) =>
    Object.entries(paths[path]).map(([method, { summary }]) => {
      const route = `${method.toUpperCase()} ${path.replace("/api/v1", "")}`;
      if (!summary) throw new Error(`The route ${route} has no summary: add one where it is declared`);
      return [`\`${route}\``, summary];
    })
  );
  return table(["Route below `/api/v1`", "Purpose"], rows);
}
