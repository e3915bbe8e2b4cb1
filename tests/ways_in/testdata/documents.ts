import { document, files, folder, NineError } from "lux9";

let texts = new Map([["fixed/a", "start\n"], ["listed/a", "start\n"]]);

function note(path: string) {
  return document({
    read: () => texts.get(path)!,
    write(text) {
      if (text.includes("bad")) throw new NineError("EINVAL", "Refused");
      texts.set(path, text);
    },
  });
}

function list(dir: string) {
  const paths = () => texts.keys().filter((path) => path.startsWith(`${dir}/`));
  return () => Object.fromEntries(paths().map((path) => [path.split("/")[1], note(path)]));
}

function changes(dir: string) {
  return {
    create: (name: string) => note(`${dir}/${name}`),
    remove: (name: string) => texts.delete(`${dir}/${name}`),
  };
}

export default files({
  fixed: { a: note("fixed/a") },
  listed: folder(list("listed")),
  growing: folder(list("growing"), { create: changes("growing").create }),
  open: folder(list("open"), changes("open")),
  renaming: folder(list("renaming"), {
    ...changes("renaming"),
    rename: (from, to) =>
      texts.set(`renaming/${to}`, texts.get(`renaming/${from}`)!).delete(`renaming/${from}`),
  }),
});

export const save = (): typeof texts => texts;
export const restore = (saved: typeof texts): void => void (texts = saved);
