class Confirmation {
  /** asked is the question that the dialog shows. */
  asked = $state.raw();
  busy = $state(false);
  fault = $state('');
  /** preview is the result of the question's preview function. */
  preview = $state.raw();
  /** choice is the selected one of the question's choices. */
  choice = $state.raw();

  /**
   * ask shows a dialog before an action, and runs the action if the user agrees.
   *
   *   title    the question, such as "Retry 103 tasks?"
   *   text     the consequences, in one or two sentences
   *   preview  async function that returns lines to list, such as the affected tasks
   *   choices  list of {label, flag}, of which the user must select one. The flag is added to the command
   *   command  the equivalent command line, to copy
   *   action   the label of the button
   *   danger   true if the action cannot be undone
   *   run      async function that does it, with the selected choice. The dialog shows its errors.
   */
  async ask(question) {
    this.asked = question;
    this.fault = '';
    this.busy = false;
    this.preview = undefined;
    this.choice = undefined;
    if (!question.preview) return;
    try {
      const lines = await question.preview();
      if (this.asked === question) this.preview = lines;
    } catch (fault) {
      if (this.asked === question) this.fault = fault.message;
    }
  }

  async agree() {
    this.busy = true;
    this.fault = '';
    try {
      await this.asked.run(this.choice);
      this.asked = undefined;
    } catch (fault) {
      this.fault = fault.message;
    }
    this.busy = false;
  }

  close() {
    this.asked = undefined;
  }
}

export const confirmation = new Confirmation();
export const ask = (question) => confirmation.ask(question);
