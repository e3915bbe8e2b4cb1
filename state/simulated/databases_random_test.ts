import { amount } from "../../tests/amount.ts";
import { simulateDatabases } from "./databases_random.ts";

Deno.test("an SQLite database that is used on several copies at random keeps every commit, and never has another one's log", () =>
  simulateDatabases(1, amount(4, 20)));
