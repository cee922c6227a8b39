name: as root
description: Runs a command as root, and keeps the logs if it fails.
inputs:
  command:
    description: A line for bash.
    required: true
runs:
  using: composite
  steps:
    # Root keeps this user's HOME and PATH, and with them Rust, Go and the caches.
    - run: sudo --preserve-env env "HOME=$HOME" "PATH=$PATH" bash -c "$COMMAND"
      shell: bash
      env:
        COMMAND: ${{ inputs.command }}

    - name: Make the logs and caches readable
      if: always()
      run: sudo chown -R "$(id -u)" . ~/.cache ~/.cargo
      shell: bash

    - name: Keep the logs
      if: failure()
      uses: actions/upload-artifact@v6
      with:
        name: logs-${{ github.job }}-${{ strategy.job-index }}
        path: |
          out/test
          out/faults
          out/e2e
          out/churn
        if-no-files-found: ignore
        retention-days: 14
