# SPDX-License-Identifier: Apache-2.0
# The client for macOS. Homebrew installs a formula only from a tap: save this file there as Formula/wherry.rb.
class Wherry < Formula
  desc "Client of the Wherry container orchestrator for small clusters"
  version "@VERSION@"
  license "Apache-2.0"

  depends_on :macos

  on_macos do
    on_arm do
      url "@URL@/wherry-@VERSION@-darwin-arm64.tar.xz"
      sha256 "@ARM64@"
    end
    on_intel do
      url "@URL@/wherry-@VERSION@-darwin-amd64.tar.xz"
      sha256 "@AMD64@"
    end
  end

  def install
    bin.install "bin/wherry"
    man1.install "share/man/man1/wherry.1"
    bash_completion.install "share/bash-completion/completions/wherry"
    zsh_completion.install "share/zsh/site-functions/_wherry"
    fish_completion.install "share/fish/vendor_completions.d/wherry.fish"
    doc.install Dir["share/doc/wherry/*"]
  end

  test do
    assert_match "wherry #{version}", shell_output("#{bin}/wherry version")
  end
end
