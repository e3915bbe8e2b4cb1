import type { DatabaseSync, StatementSync } from "node:sqlite";

/**
 * Named statements, each prepared on first use: a typical start uses only a third of them.
 *
 * Write `LIMIT +?`, not `LIMIT ?`. SQLite plans with the value of a bare parameter there, and so compiles the
 * statement again at every call.
 */
export function statementsOf<Name extends string>(
  db: DatabaseSync,
  sql: Readonly<Record<Name, string>>,
): Readonly<Record<Name, StatementSync>> {
  const statements = {} as Record<Name, StatementSync>;
  for (const name of Object.keys(sql) as Name[]) {
    Object.defineProperty(statements, name, {
      configurable: true,
      get() {
        const value = db.prepare(sql[name]);
        Object.defineProperty(statements, name, { value });
        return value;
      },
    });
  }
  return statements;
}
