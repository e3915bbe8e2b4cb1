/** The values that the jobs work on, as code. */
export const SAMPLES = String.raw`
const markdown = "# Grüße\n\n*One* & [two](http://a.example)\n\n| a | b |\n|---|--:|\n| 1 | 2 |\n";
const rows = [{name: "Tee & Gebäck", price: 3.5}, {name: "寿司", price: 1234.25}];
const date = new Date("2025-03-30T17:06Z");
`;

/** For each package: its import clause, and the body of an async function. */
export const NPM_JOBS: Readonly<Record<string, readonly [string, string]>> = {
  "cheerio@1.2.0": [
    "{ load }",
    `const $ = load("<p>Caf&eacute; <b>one<i>two</b>"); $("p b").addClass("x"); return $.html();`,
  ],
  "ejs@7.0.2": [
    "ejs",
    `return ejs.render("<% for (const row of rows) { %><li><%= row.name %><% } %>", {rows});`,
  ],
  "fast-xml-parser@5.12.2": [
    "{ XMLParser }",
    `return new XMLParser({ignoreAttributes: false}).parse('<a x="1"><b>Köln</b><b>2.50</b></a>');`,
  ],
  "handlebars@4.7.10": [
    "Handlebars",
    `Handlebars.registerPartial("row", "<li>{{name}}");
    return Handlebars.compile("{{#each rows}}{{> row}}{{/each}}")({rows});`,
  ],
  "highlight.js@11.13.0": [
    "hljs",
    `return hljs.highlight("def größe(x): return f'{x}' # one", {language: "python"}).value;`,
  ],
  "js-yaml@5.6.1": ["{ dump, load }", `return [dump({rows}), load("a: &x [2024-02-29, 0x1f]\\nb: *x")];`],
  "jszip@3.10.2": [
    "JSZip",
    `const zip = new JSZip().file("ü.md", markdown, {date});
    return await zip.generateAsync({type: "base64", compression: "DEFLATE"});`,
  ],
  "liquidjs@10.31.1": [
    "{ Liquid }",
    `const page = "{% for row in rows %}{{ row.name | escape }} {% endfor %}{{ date | date: '%-d %B %Y' }}";
    return await new Liquid().parseAndRender(page, {rows, date});`,
  ],
  "markdown-it@15.2.2": [
    "MarkdownIt",
    `return new MarkdownIt({linkify: true, typographer: true}).render(markdown);`,
  ],
  "marked@18.4.4": ["{ marked }", `return marked.parse(markdown);`],
  "nunjucks@3.2.4": [
    "nunjucks",
    `return new nunjucks.Environment([]).renderString("{% for row in rows %}{{ row.name | upper }}{% endfor %}", {rows});`,
  ],
  "papaparse@5.7.2": [
    "Papa",
    `return Papa.parse(Papa.unparse(rows, {delimiter: ";"}), {header: true, dynamicTyping: true});`,
  ],
  "pdf-lib@1.17.1": [
    "{ PDFDocument }",
    `const pdf = await PDFDocument.create({updateMetadata: false});
    pdf.addPage().drawText("Grüße"); return await pdf.saveAsBase64();`,
  ],
  "postcss@8.5.35": [
    "postcss",
    `const css = postcss.parse("a { margin: 16px } /* ü */");
    css.walkDecls((one) => { one.value = "1rem"; }); return css.toString();`,
  ],
  "xlsx@0.18.5": [
    "* as XLSX",
    `const book = XLSX.utils.book_new();
    XLSX.utils.book_append_sheet(book, XLSX.utils.json_to_sheet([...rows, {name: date}]), "One");
    return XLSX.utils.sheet_to_csv(XLSX.read(XLSX.write(book, {type: "array"})).Sheets.One);`,
  ],
  // These need Buffer or modules of Node.
  "csv-parse@7.0.3/sync": ["{ parse }", `return parse("a,b\\n1,é\\n", {columns: true});`],
  "gray-matter@4.0.3": ["matter", `return matter("---\\ntitle: Café\\n---\\n" + markdown).data;`],
  "xml2js@0.6.2": ["xml", `return await xml.parseStringPromise("<a><b>é</b></a>");`],
  // The browser variants of these, or of their dependencies, need document.
  "remark@15.0.1": ["{ remark }", `return String(remark().processSync(markdown + "&copy;"));`],
  "turndown@7.2.5": ["Turndown", `return new Turndown().turndown("<h1>é</h1><b>x</b>");`],
  // These read their own files.
  "stylus@0.64.0": ["stylus", `return stylus.render("a\\n  color darken(#f00, 20%)");`],
  "uglify-js@3.19.3": ["uglify", `return uglify.minify("function f(long) { return long + 1 + 2; }").code;`],
  // These need their variants for Node, and the first two createRequire.
  "pdfkit@0.22.0": ["Document", `return new Document().font("Times-Bold").widthOfString("Grüße");`],
  "prettier@3.10.3": ["{ format }", `return await format("a{color:red}", {parser: "css"});`],
  "qrcode@1.5.4": ["qrcode", `return await qrcode.toString("Grüße", {type: "utf8"});`],
};
