# Publishes the version that package.json names: to npm, as a release of this repository with the
# same file, and as an image. The owner starts it by hand, on the commit that is to be released.
#
# The npm package is only staged, and becomes public when a maintainer approves it. npm identifies
# this workflow as a trusted publisher, by the name of this file. CONTRIBUTING.md has the steps. The
# image goes to the registry of GitHub, ghcr.io, under the name of this repository.
name: Release
on: workflow_dispatch
permissions:
  contents: read

jobs:
  test:
    uses: ./.github/workflows/test.yml

  package:
    needs: test
    runs-on: ubuntu-latest
    permissions: { contents: write, id-token: write }
    outputs:
      version: ${{ steps.pack.outputs.version }}
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-node@v5
        with: { node-version: 26, check-latest: true, registry-url: "https://registry.npmjs.org" }
      # The npm that comes with Node may be too old for `npm stage`.
      - run: npm install --global npm@12
      - run: npm ci --ignore-scripts
      - id: pack
        run: |
          version=$(node -p 'require("./package.json").version')
          echo "version=$version" >> "$GITHUB_OUTPUT"
          if grep -q "^## $version, not released" CHANGELOG.md; then
            echo "CHANGELOG.md says that $version is not released yet: change its heading first"; exit 1
          fi
          # npm compares the address with that of the workflow, when it states where a package is from.
          npm pkg set repository.type=git "repository.url=git+$GITHUB_SERVER_URL/$GITHUB_REPOSITORY.git"
          npm pack
          # What the changelog says of this version.
          awk -v heading="## $version" '/^## /{ is = index($0, heading) == 1; next } is' CHANGELOG.md > notes.md
      - run: npm stage publish --provenance --access public "./tessera-db-$VERSION.tgz"
        env:
          # Only the first version needs this, because a package must exist to have a trusted publisher.
          NODE_AUTH_TOKEN: ${{ secrets.NPM_TOKEN }}
          VERSION: ${{ steps.pack.outputs.version }}
      - run: |
          gh release create "v$VERSION" "tessera-db-$VERSION.tgz" \
            --target "$GITHUB_SHA" --title "$VERSION" --notes-file notes.md
        env:
          GH_TOKEN: ${{ github.token }}
          VERSION: ${{ steps.pack.outputs.version }}

  image:
    needs: package
    strategy:
      matrix:
        include:
          - { runner: ubuntu-24.04, machine: amd64 }
          - { runner: ubuntu-24.04-arm, machine: arm64 }
    runs-on: ${{ matrix.runner }}
    permissions: { contents: read, packages: write }
    env:
      GH_TOKEN: ${{ github.token }}
      TAG: ${{ needs.package.outputs.version }}-${{ matrix.machine }}
    steps:
      - uses: actions/checkout@v5
      - run: |
          image="ghcr.io/${GITHUB_REPOSITORY,,}"
          echo "$GH_TOKEN" | docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin
          docker build --tag "$image:$TAG" --file deploy/Dockerfile .
          docker run --rm "$image:$TAG" --version
          docker push "$image:$TAG"

  image-for-all-machines:
    needs: [package, image]
    runs-on: ubuntu-latest
    permissions: { packages: write }
    env:
      GH_TOKEN: ${{ github.token }}
      VERSION: ${{ needs.package.outputs.version }}
    steps:
      - run: |
          image="ghcr.io/${GITHUB_REPOSITORY,,}"
          echo "$GH_TOKEN" | docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin
          docker buildx imagetools create --tag "$image:$VERSION" --tag "$image:latest" \
            "$image:$VERSION-amd64" "$image:$VERSION-arm64"
