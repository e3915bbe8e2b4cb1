import type { DatabaseSync, StatementSync } from "node:sqlite";

/**
 * Statements by their names. Each is prepared when it is first used: of all that a start could need, it uses a third.
 *
 * Write `LIMIT +?`, not `LIMIT ?`. SQLite plans with the value of a bare parameter there, and so compiles the statement again
 * at every call.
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
