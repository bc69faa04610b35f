"""download.py REQUIREMENT FOLDER downloads a source archive from pip's index, and prints its path.

`pip download` would also prepare a build for this machine, which takes minutes for numpy. So this script uses the internals of the pinned pip.
"""

import pathlib
import shutil
import sys
import tempfile

from pip._internal.commands import create_command
from pip._internal.network.download import Downloader
from pip._internal.operations.prepare import get_file_url, get_http_url
from pip._internal.utils.temp_dir import global_tempdir_manager
from pip._vendor.packaging.requirements import Requirement

requirement, folder = Requirement(sys.argv[1]), pathlib.Path(sys.argv[2])
command = create_command("download")
options, _ = command.parse_args(["--no-binary", ":all:"])
with global_tempdir_manager(), command.main_context(), tempfile.TemporaryDirectory() as temporary:
    session = command.get_default_session(options)
    best = (
        command._build_package_finder(options, session)
        .find_best_candidate(requirement.name, requirement.specifier)
        .best_candidate
    )
    if not best:
        sys.exit(f"the index has no source archive of {requirement} for Python 3.14")
    link, path = best.link, folder / best.link.filename
    if link.is_file:
        shutil.copy(get_file_url(link).path, path)
    elif not path.exists():
        shutil.move(get_http_url(link, Downloader(session, "off"), temporary, link.as_hashes() or None).path, path)
print(path)
