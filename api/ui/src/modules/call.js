// Turns the fields of the dialog "Run" into a call, and a call into the same command for the CLI.
/** @import { Call } from '../base/api.js' */
import { quote, split } from '../base/shell.js';

export const emptyFields = () => ({
  stdin: 'json',
  text: '',
  argv: '',
  outputs: '',
  env: '',
  exitCodes: '',
  output: '',
  memory: '',
  queue: '',
});

const unlessEmpty = (list) => (list.length ? list : undefined);

function variableOf(word) {
  const at = word.indexOf('=');
  if (at < 1) throw new Error(`Environment: write ${word} as NAME=VALUE`);
  return [word.slice(0, at), word.slice(at + 1)];
}

function exitCodeOf(word) {
  if (!/^\d+$/.test(word)) throw new Error(`Exit codes: ${word} is not a number`);
  return Number(word);
}

/**
 * callOf returns the call, or throws an error that names the invalid field. form has the input as JSON.
 * @returns {Call}
 */
export function callOf(task, fields, form) {
  const variables = unlessEmpty(split('Environment', fields.env).map(variableOf));
  return {
    task,
    ...(fields.stdin === 'raw' ? { input: fields.text, stdin: 'raw' } : { input: form?.value() }),
    argv: unlessEmpty(split('Arguments', fields.argv)),
    outputs: unlessEmpty(split('Outputs', fields.outputs)),
    env: variables && Object.fromEntries(variables),
    exit_codes: fields.exitCodes.match(/[^\s,]+/g)?.map(exitCodeOf),
    output: fields.output || undefined,
    memory: fields.memory || undefined,
    queue: fields.queue || undefined,
  };
}

/** commandOf returns the command line for a call and its files. */
export function commandOf(call, files) {
  const flags = [
    call.stdin ? ['--raw', call.input] : ['--input', JSON.stringify(call.input)],
    ...files.map(({ name, file }) => ['--file', `${name}=${file.name}`]),
    ...Object.entries(call.env ?? {}).map((pair) => ['--env', pair.join('=')]),
    ['--outputs', call.outputs?.join(',')],
    ['--save', call.outputs && '.'],
    ['--exit-codes', call.exit_codes?.join(',')],
    ['--stdout', call.output],
    ['--memory', call.memory],
    ['--queue', call.queue],
  ].filter(([, value]) => value !== undefined);
  const argv = call.argv ? ['--', ...call.argv] : [];
  return ['windrow', 'task', 'run', call.task, ...flags.flat(), ...argv].map(quote).join(' ');
}
