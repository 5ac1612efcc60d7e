# Starts a server for the rest of a job, and points the AWS SDKs of its later steps to it:
#
#   - uses: OWNER/REPOSITORY/deploy/github-action@main
#   - run: python3 -m pytest
name: Tessera
description: A time-series database with the API of Amazon Timestream, for the tests of a job
inputs:
  package:
    description: The npm package to install, such as the URL of a tarball; built from this repository if empty
    default: ""
  flags:
    description: Flags of `tessera serve`
    default: --in-memory
runs:
  using: composite
  steps:
    - shell: bash
      env:
        PACKAGE: ${{ inputs.package }}
        FLAGS: ${{ inputs.flags }}
      run: |
        directory="$RUNNER_TEMP/tessera"
        mkdir -p "$directory"
        # GitHub has fetched this repository with the action.
        if [ -z "$PACKAGE" ]; then
          PACKAGE="$directory/$(npm pack --silent --pack-destination "$directory" "$GITHUB_ACTION_PATH/../..")"
        fi
        # npm 12 installs from a URL or a git repository only if that is allowed.
        npm install --prefix "$directory" --no-audit --no-fund --allow-remote=root --allow-git=root "$PACKAGE"
        programs="$directory/node_modules/.bin"
        # FLAGS is unquoted so that the shell splits it into separate arguments.
        "$programs/tessera" serve --data "$directory/data" --ready-file "$directory/ready.env" $FLAGS \
          > "$directory/log" 2>&1 &
        until [ -s "$directory/ready.env" ]; do
          kill -0 $! 2> /dev/null || { cat "$directory/log"; exit 1; }
          sleep 0.1
        done
        cat "$directory/ready.env" >> "$GITHUB_ENV"
        echo "$programs" >> "$GITHUB_PATH"
