package io.rutile.rpc.tls;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * The blocks of a PEM file (RFC 7468), read as leniently as OpenSSL does: text outside blocks, line
 * endings, indentation and byte order marks do not matter. Errors name the file and never quote its
 * contents, which may be a private key. Immutable.
 */
final class PemFile {
  private static final int MAX_BYTES = 16 << 20;
  private static final byte DER_SEQUENCE = 0x30;

  /**
   * Matches a BEGIN marker at the start of a line, or directly after another block, as when files
   * without a final newline are concatenated.
   */
  private static final Pattern BEGIN =
      Pattern.compile("(?m)(?:^[ \\t]*|(?<=-----))-----BEGIN ([A-Z0-9 ]{1,40})-----");

  /** A PEM block. Its body is decoded on demand, so that unrelated blocks cannot cause errors. */
  record Block(String label, String body) {
    @Override
    public String toString() {
      return label;
    }
  }

  private final String name;
  private final byte[] bytes;
  private final List<Block> blocks = new ArrayList<>();

  private PemFile(String name, byte[] bytes) {
    this.name = name;
    this.bytes = bytes;
    String text = text(bytes);
    Matcher begin = BEGIN.matcher(text);
    while (begin.find()) {
      String label = begin.group(1);
      int end = text.indexOf("-----", begin.end());
      if (end < 0 || !text.startsWith("-----END " + label + "-----", end)) {
        throw error("is truncated: its " + label + " block has no END line");
      }
      blocks.add(new Block(label, text.substring(begin.end(), end)));
    }
  }

  /**
   * @param role what the file is for, as in "certificate"
   * @throws TlsException when the file cannot be read or is truncated
   */
  static PemFile read(String role, Path path) {
    String name = "TLS " + role + " file " + path;
    try (InputStream in = Files.newInputStream(path)) {
      byte[] bytes = in.readNBytes(MAX_BYTES + 1);
      if (bytes.length > MAX_BYTES) {
        throw new TlsException(name + " is too large to be a PEM file");
      }
      return new PemFile(name, bytes);
    } catch (NoSuchFileException e) {
      throw new TlsException(name + " does not exist", e);
    } catch (AccessDeniedException e) {
      throw new TlsException(name + " cannot be read: permission denied", e);
    } catch (IOException e) {
      throw new TlsException(name + " cannot be read: " + e.getMessage(), e);
    }
  }

  /** Decodes UTF-8, or UTF-16 with a BOM, which Windows PowerShell writes for redirected output. */
  private static String text(byte[] bytes) {
    boolean utf16 = bytes.length >= 2 && (bytes[0] & 0xFE) == 0xFE && (bytes[1] & 0xFE) == 0xFE;
    return new String(bytes, utf16 ? StandardCharsets.UTF_16 : StandardCharsets.UTF_8)
        .replace("\uFEFF", "");
  }

  List<Block> blocks() {
    return List.copyOf(blocks);
  }

  byte[] bytes() {
    return bytes.clone();
  }

  boolean isDer() {
    return blocks.isEmpty() && bytes.length > 0 && bytes[0] == DER_SEQUENCE;
  }

  byte[] decode(Block block) {
    try {
      return Base64.getDecoder().decode(block.body().replaceAll("\\s", ""));
    } catch (IllegalArgumentException e) {
      throw error("is corrupt: its " + block.label() + " block is not valid Base64");
    }
  }

  /** Returns the error for a missing block, which lists the blocks that were found instead. */
  TlsException missingBlockError(String expected) {
    if (blocks.isEmpty()) {
      return error(bytes.length == 0 ? "is empty" : "contains no PEM-encoded " + expected);
    }
    String found = blocks.stream().map(Block::label).distinct().collect(Collectors.joining(", "));
    return error("contains no " + expected + ", only " + found + "; are the file paths swapped?");
  }

  TlsException error(String problem) {
    return new TlsException(name + " " + problem);
  }
}
