/**
 * `/search`: an index of names and contents in SQLite's FTS5.
 *
 * A Worker owns the index, and fills it as a 9P client of the owner. The main isolate tells it of changes, and checks each of
 * its candidates with the guard, as the user who asks.
 *
 * @module
 */
export { Search } from "./search.ts";
