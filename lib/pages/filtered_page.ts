type MaybePromise<T> = T | Promise<T>;

/** The next page of a listing, with only the entries that `isShown` accepts. An empty page would end the listing, so it reads on. */
export function filteredPage<Entry extends { readonly cookie: unknown }>(
  cookie: Entry["cookie"],
  list: (cookie: Entry["cookie"]) => MaybePromise<Entry[]>,
  isShown: (entry: Entry) => boolean,
): MaybePromise<Entry[]> {
  function filter(entries: Entry[]): MaybePromise<Entry[]> {
    const shown = entries.filter(isShown);
    return shown.length > 0 || entries.length === 0
      ? shown
      : filteredPage(entries.at(-1)!.cookie, list, isShown);
  }
  const page = list(cookie);
  return page instanceof Promise ? page.then(filter) : filter(page);
}
