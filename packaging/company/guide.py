"""Runs the commands of a page of the documentation, as its reader would."""

import pathlib
import re
import subprocess


def sections(page: str) -> list[tuple[str, str]]:
    """Returns the headings of the page that have commands, with their commands."""
    found = []
    for part in page.split("\n## ")[1:]:
        heading, _, text = part.partition("\n")
        if script := "".join(re.findall(r"^```sh\n(.*?)^```", text, re.MULTILINE | re.DOTALL)):
            found.append((heading, script))
    return found


class Shell:
    """The shell of the reader, which keeps its variables from one section to the next.

    The command starts bash. `home` is the path of the reader's home folder for this program.
    """

    def __init__(self, command: list[str], home: pathlib.Path) -> None:
        self.home = home
        self.process = subprocess.Popen(
            command, text=True, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.STDOUT
        )
        # Programs in the background keep the output open, so its end does not show that the shell has ended.
        self.process.stdin.write("trap 'echo; echo END OF SHELL' EXIT\n")

    def run(self, script: str) -> str:
        """Runs a script and returns its output."""
        (self.home / ".section").write_text(script)
        self.process.stdin.write(". ~/.section </dev/null; echo; echo END OF SECTION\n")
        self.process.stdin.flush()
        output = ""
        for line in self.process.stdout:
            if line == "END OF SECTION\n":
                return output
            if line == "END OF SHELL\n":
                break
            output += line
        raise SystemExit(f"FAILED:\n{script}\n{output}")
