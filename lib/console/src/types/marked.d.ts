// What the page uses of /console/marked.js, which the server takes from marked's jar.
export function parse(markdown: string): string;
