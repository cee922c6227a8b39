name: free disk
description: Deletes the SDKs of a hosted runner that no job uses. GitHub promises only 14 GB, which the builds and a test cluster exceed.
runs:
  using: composite
  steps:
    - if: runner.environment == 'github-hosted'
      run: sudo rm -rf /usr/local/lib/android /usr/share/dotnet /usr/share/swift /usr/local/.ghcup /opt/hostedtoolcache/CodeQL && df -h .
      shell: bash
