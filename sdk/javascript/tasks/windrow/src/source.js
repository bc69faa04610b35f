// Checks the source of a workflow's function for what a value cannot intercept while the function runs.
//
// The sandbox has no parser, so these checks match patterns in the text. They do not see inside other functions.
import { DefinitionError, inSources } from "./errors.js";
import { ALLOWED } from "./value.js";

const IDENTIFIER = /[A-Za-z_]\w*/g;
const COMMENT_OR_STRING = /\/\/.*|\/\*[^]*?\*\/|(["'`])(?:\\[^]|(?!\1)[^\\])*\1/g;
const CHANGING = /\b(Date\.now|new Date|Math\.random|randomUUID)\(\)/;
const DECLARATION = /(?:\b(?:const|let|var)\s|\),)\s*(\w+|\{[^}]*\})\s*=\s*(\w+)(?:\.(\w+))?/g;

/** Throws if a function that adds steps uses try, the clock or random numbers, or tests a parameter or a result. */
export function checkSource(add, stepNames) {
  const code = codeOf(add);
  const refuse = (text, message) => {
    throw new DefinitionError(placeOf(add, code.slice(0, code.indexOf(text))) + message);
  };
  const statement = code.match(/\btry\s*\{/)?.[0];
  if (statement) {
    refuse(
      statement,
      'its function cannot use try, because it only builds a graph. To clean up, write cleanup().after(step).set({ triggerRule: "all_done" }), ' +
        'and to react to a failure, use "one_failed". Or move the statement into a task or a durable function',
    );
  }
  const changing = code.match(CHANGING)?.[0];
  if (changing) {
    refuse(
      changing,
      `${changing} would keep the value that it has at the upload: call it in a task, or use workflow.run.logical_date`,
    );
  }
  const test = testOfValue(code, stepNames);
  if (test) {
    const fix = "write a condition such as step.when(`${count} > 0`), or give the parameter a default in its schema";
    refuse(test, `a workflow cannot test a value in JavaScript, as in "${test.trim()}": ${fix}. ${ALLOWED}`);
  }
}

/** Returns the place at which the code of a function continues after its beginning, such as "tasks.js:12: ". */
function placeOf(add, beginning) {
  const lines = lineBreaks(beginning).length;
  if (!add.fileName) return `line ${lines + 1} of its function: `; // unlike the sandbox, Node.js does not tell where a function is
  return inSources(`${add.fileName}:${add.lineNumber + lines}: `).replace(/^\/app\//, "");
}

const lineBreaks = (text) => text.replace(/[^\n]/g, "");

/** Returns the source of a function without comments and strings. Line breaks and the expressions of template literals remain. */
function codeOf(add) {
  return String(add).replace(COMMENT_OR_STRING, (text, quote) => {
    const expressions = quote === "`" ? [...text.matchAll(/\$\{([^}]*)\}/g)].map(([, expression]) => expression) : [];
    return (quote ? `(${expressions.join(", ").replaceAll("\n", " ")})` : "") + lineBreaks(text);
  });
}

/** Returns the first place where the code tests a parameter, a step or a variable that holds one, or undefined. */
function testOfValue(code, stepNames) {
  const parameter =
    code
      .match(/^(?:[\w\s]*\(([^)]*)\)|(\w+)\s*=>)/)
      ?.slice(1)
      .join("") ?? "";
  const patterns = [parameter.replace(/=\s*\{\s*\}\s*$/, "")]; // that bind values, such as "sales" or "{ total }"
  const variables = new Set(boundBy(parameter));
  for (const [, pattern, source, method] of code.matchAll(DECLARATION)) {
    const original = source.replace(/\d+$/, ""); // bundling numbers the names that several files use
    const isStep =
      (stepNames.includes(source) || stepNames.includes(original)) && (method === undefined || method === "map");
    if (!isStep && original !== "workflow" && !variables.has(source)) continue;
    patterns.push(pattern);
    for (const name of boundBy(pattern)) variables.add(name);
  }
  const withDefault = patterns.find((pattern) => pattern.includes("="));
  if (withDefault) return withDefault;

  const calls = stepNames.filter((name) => /^\w+$/.test(name)).map((name) => `${name}\\d*\\([^()]*\\)`);
  const starts = [...[...variables].map((name) => `${name}\\b`), ...new Set(calls)];
  if (!starts.length) return undefined;
  const value = `(?<![\\w.])(?:${starts.join("|")})(?:\\??\\.\\w+|\\[\\w*\\])*`;
  const afterKeyword = `(?:\\b(?:if|while|switch|Boolean|isArray)\\s*\\(|!|[=!]==?|\\btypeof\\s)\\s*${value}`;
  const beforeOperator = `${value}\\s*(?:\\?(?!\\.)\\??|\\|\\||&&|[=!]==?)`;
  return code.match(new RegExp(`${afterKeyword}|${beforeOperator}`))?.[0];
}

/** Returns the variables of a pattern such as "{ total, rows: count }". */
const boundBy = (pattern) => pattern.replace(/\w+\s*:/g, "").match(IDENTIFIER) ?? [];
