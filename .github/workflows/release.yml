name: Release

# A tag such as v0.9.0 publishes a release. A manual run only builds and tests it.
on:
  push:
    tags: ['v[0-9]*']
  workflow_dispatch:

permissions:
  contents: read

defaults:
  run:
    shell: bash

jobs:
  tests:
    uses: ./.github/workflows/ci.yml
    with:
      arguments: --full

  build:
    strategy:
      matrix:
        include:
          - {architecture: amd64, runner: ubuntu-26.04}
          - {architecture: arm64, runner: ubuntu-26.04-arm}
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 180
    container:
      # The archive runs on the most systems if it is built on the oldest supported one.
      image: debian:12
      # The tests create network and mount namespaces, listen on ::1, and read the memory maps of another user's process.
      options: >-
        --init --cap-add SYS_ADMIN --cap-add NET_ADMIN --cap-add SYS_PTRACE --security-opt apparmor=unconfined
        --sysctl net.ipv6.conf.all.disable_ipv6=0
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false

      - name: Check that the tag names the version
        if: github.event_name == 'push'
        run: grep -F "project(gossamer VERSION ${GITHUB_REF_NAME#v} " CMakeLists.txt

      # The archive bundles libraries of the base image, so they must have their security updates.
      - name: Update the system
        env:
          DEBIAN_FRONTEND: noninteractive
        run: |
          sed -i 's/^Types: deb$/Types: deb deb-src/' /etc/apt/sources.list.d/debian.sources
          apt-get update
          apt-get upgrade -y
          apt-get install -y --no-install-recommends ca-certificates curl openssl postgresql redis-server

      - uses: mamba-org/setup-micromamba@v3
        with:
          init-shell: none

      - name: Install GCC, CMake, Node.js and Python
        run: deploy/toolchain.sh --install >> "$GITHUB_PATH"

      - name: Build the packages and the archive
        run: |
          deploy/package.sh --npm --optimized
          archive=$(realpath build/package/gossamer-*.tar.gz)
          echo "GOSSAMER_ARCHIVE=$archive" >> "$GITHUB_ENV"
          mkdir build/files
          cp "$archive" build/package/*.deb build/package/socket.io-gossamer-linux-*.tgz build/files/

      - name: Add the npm packages that are the same for all architectures
        if: matrix.architecture == 'amd64'
        run: cp build/package/socket.io-gossamer-[0-9]*.tgz build/package/gossamer-client-*.tgz build/files/

      - name: Test the archive and the npm packages
        run: |
          npm ci --prefix tests/clients
          python3 -B tests/deploy/archive_test.py
          GOSSAMER_NPM_FOLDER=build/package python3 -B tests/deploy/npm_test.py

      # The first command installs what the suites need.
      - name: Test Node applications and backend mode on the optimised program
        run: |
          tests/run.sh --list > /dev/null
          tests/long/optimized.sh build/optimized/gateway/gossamer

      # Some bundled libraries are under the GPL or the LGPL, which require that their source is offered with them.
      # The index names a URL for those of GCC, and a source package of Debian for the others.
      - name: Collect the sources of the bundled libraries
        run: |
          mkdir build/sources
          cd build/sources
          tar -xOf "$GOSSAMER_ARCHIVE" --wildcards '*/licenses/INDEX' | awk '{ print $3 }' | sort -u > INDEX
          grep '^https://' INDEX | xargs curl -sSfL --retry 3 --remote-name-all
          grep -v '^https://' INDEX | xargs apt-get source --download-only
          tar -cf ../files/library-sources-${{ matrix.architecture }}.tar .

      - uses: actions/upload-artifact@v7
        with:
          name: files-${{ matrix.architecture }}
          path: build/files
          if-no-files-found: error

  image:
    needs: build
    strategy:
      matrix:
        include:
          - {architecture: amd64, runner: ubuntu-26.04}
          - {architecture: arm64, runner: ubuntu-26.04-arm}
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 20
    env:
      IMAGE: gossamer:${{ matrix.architecture }}
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false

      - uses: actions/download-artifact@v8
        with:
          name: files-${{ matrix.architecture }}
          path: build/package

      - name: Build and try the image
        run: |
          docker build -f deploy/Dockerfile --build-arg PACKAGE=prebuilt --provenance=false -t "$IMAGE" \
            --label "org.opencontainers.image.source=$GITHUB_SERVER_URL/$GITHUB_REPOSITORY" .
          docker run --detach --name trial -p 127.0.0.1:3000:3000 "$IMAGE"
          curl -sSf --retry 6 --retry-all-errors 'http://127.0.0.1:3000/socket.io/?EIO=4&transport=polling' | grep '"sid"'
          docker stop trial
          docker save -o image.tar "$IMAGE"

      - uses: actions/upload-artifact@v7
        with:
          name: image-${{ matrix.architecture }}
          path: image.tar
          if-no-files-found: error

  publish:
    if: github.event_name == 'push'
    needs: [tests, build, image]
    runs-on: ubuntu-26.04
    timeout-minutes: 20
    permissions:
      contents: write
      packages: write
    env:
      GH_TOKEN: ${{ github.token }}
    steps:
      - uses: actions/download-artifact@v8

      - name: Publish the image
        run: |
          image=ghcr.io/${GITHUB_REPOSITORY,,}:${GITHUB_REF_NAME#v}
          docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<< "$GH_TOKEN"
          for architecture in amd64 arm64; do
            docker load -i "image-$architecture/image.tar"
            docker tag "gossamer:$architecture" "$image-$architecture"
            docker push "$image-$architecture"
          done
          docker buildx imagetools create -t "$image" "$image-amd64" "$image-arm64"

      - name: Publish the archives and the packages
        run: |
          mkdir release
          mv files-*/* release/
          cd release
          sha256sum -- * > ../SHA256SUMS
          gh release create "$GITHUB_REF_NAME" --repo "$GITHUB_REPOSITORY" --verify-tag --generate-notes ./* ../SHA256SUMS
