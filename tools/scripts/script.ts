/** Scripts by their names. Each `command` runs in the shell of `deno task`, in the checkout's root. */
export type Scripts = Readonly<Record<string, { readonly description: string; readonly command: string }>>;
