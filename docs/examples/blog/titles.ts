export const names = true;

/** Lists the posts, newest first. A post is called posts/YEAR/MONTH-DAY-WORDS.md, and begins with its title. */
export default function (input: Lux9.Input): object {
  const posts = input.files().map((file) => {
    const date = /\d{4}\/\d\d-\d\d/.exec(file.name)?.[0].replace("/", "-");
    if (date === undefined) throw new Error(`${file.name} has no date: name it like posts/2026/01-31-hello.md`);
    return {
      date,
      title: /^# (.*)/m.exec(file.text())?.[1] ?? "Untitled",
      url: `/${encodeURIComponent(file.name.slice(0, -".md".length)).replaceAll("%2F", "/")}.html`,
    };
  });
  return { posts: posts.reverse() };
}
