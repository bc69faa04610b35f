// Time in milliseconds for which a message is shown. With an undo, people need
// longer to react.
const SHOWN = 5000;
const UNDO = 10_000;

class Toasts {
  items = $state([]);
  #next = 0;

  /**
   * show reports the result of an action. undo is called if the user takes the
   * action back. link is {href, text}.
   * @param {string} text
   * @param {{undo?: () => unknown, link?: {href: string, text: string}, fault?: boolean}} [options]
   */
  show(text, { undo, link, fault = false } = {}) {
    const id = this.#next++;
    this.items.push({ id, text, undo, link, fault });
    if (!fault) setTimeout(() => this.close(id), undo || link ? UNDO : SHOWN);
  }

  /** fail reports an action that has failed. The message stays until it is closed. */
  fail(fault) {
    this.show(fault.message, { fault: true });
  }

  close(id) {
    this.items = this.items.filter((t) => t.id !== id);
  }
}

export const toasts = new Toasts();
