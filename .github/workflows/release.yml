name: release

on:
  push:
    tags: ["v[0-9]*"]

permissions:
  contents: write

jobs:
  archives:
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    env:
      VERSION: ${{ github.ref_name }}
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
          fetch-depth: 0 # for the tag of the module with etcd
      - uses: actions/setup-go@v6
        with:
          go-version: "1.27"
          check-latest: true
          cache: false # nothing of another run gets into a release
      - run: bash .ci/pack "$VERSION" dist
      - run: gh release create "$VERSION" --verify-tag --title "Proffer $VERSION" --generate-notes dist/*
        env:
          GH_TOKEN: ${{ github.token }}
