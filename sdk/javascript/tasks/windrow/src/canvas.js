// Canvases combine tasks, with Celery's names and meaning.
import { DefinitionError } from "./errors.js";
import { running } from "./current.js";
import { start } from "./run.js";
import { droppedCanvases, isBuilding, toJSON } from "./value.js";
import { wire } from "./wire.js";

/** One or more tasks that run together as a run. */
export class Canvas {
  #form;

  constructor(form) {
    this.#form = form;
    if (isBuilding()) droppedCanvases.set(this, new Error());
    else if (!form.task) running()?.unstarted.set(this, new Error());
  }
  /** The canvas as in POST /v1/canvas. Whoever reads it starts the canvas, or makes it a part of another one. */
  get form() {
    droppedCanvases.delete(this);
    running()?.unstarted.delete(this);
    return this.#form;
  }
  /** Returns the canvas with callbacks that run with its result after all of it has succeeded. */
  link(...callbacks) {
    return new Canvas({ ...this.form, link: [...(this.form.link ?? []), ...callbacks.map(formOf)] });
  }
  /** Returns the canvas with callbacks that run after it has ended, if something failed. */
  linkError(...callbacks) {
    return new Canvas({ ...this.form, link_error: [...(this.form.link_error ?? []), ...callbacks.map(formOf)] });
  }
  /** Returns the canvas with options, such as { queue: "mail", countdown: "1m" }. */
  set(options) {
    return new Canvas({ ...this.form, ...wire(options) });
  }
  /** Starts a run of the canvas and returns it. The run starts when this attempt waits or ends. */
  delay() {
    return start(this);
  }
  toJSON() {
    return this.form;
  }
}

export function formOf(canvas) {
  if (canvas instanceof Canvas) return canvas.form;
  throw new DefinitionError(`${String(canvas)} is not a canvas: use a signature such as add.s(1, 2)`);
}

const forms = (canvases) => (canvases.length === 1 && Array.isArray(canvases[0]) ? canvases[0] : canvases).map(formOf);

/** Returns a call of one task. In a chain, the result of the previous task comes before its arguments. */
export const signature = (task, args, more) =>
  new Canvas({ task, ...(args.length && { args: toJSON(args) }), ...more });

/** Returns a map, starmap or chunks of one task. */
export const mapped = (kind, task, items, more) =>
  new Canvas({ [kind]: { task: { task }, items: toJSON([...items]), ...more } });

/** Runs canvases one after another. Each receives the result of the one before. */
export const chain = (...canvases) => new Canvas({ chain: forms(canvases) });

/** Runs canvases in parallel. The result is the list of their results. */
export const group = (...canvases) => new Canvas({ group: forms(canvases) });

/** Runs the header in parallel, then the body with the list of results. */
export const chord = (header, body) => new Canvas({ chord: { header: forms([header]), body: formOf(body) } });
