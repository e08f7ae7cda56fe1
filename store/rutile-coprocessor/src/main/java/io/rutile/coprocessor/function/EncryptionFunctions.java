package io.rutile.coprocessor.function;

import static io.rutile.coprocessor.eval.EvalType.BYTES;
import static io.rutile.coprocessor.eval.EvalType.INT;
import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.rutile.base.clock.Randoms;
import io.rutile.base.codec.storage.ByteWriter;
import io.rutile.coprocessor.eval.EvalContext;
import io.rutile.coprocessor.eval.EvalException;
import io.rutile.coprocessor.expr.FunctionTable;
import io.rutile.coprocessor.expr.Signature;
import io.rutile.coprocessor.memory.QueryMemory;
import io.rutile.coprocessor.vector.Column;
import io.rutile.proto.tipb.ScalarFuncSig;
import java.io.ByteArrayOutputStream;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.security.SecureRandom;
import java.util.HexFormat;
import java.util.List;
import java.util.zip.DataFormatException;
import java.util.zip.Deflater;
import java.util.zip.Inflater;

/** Hash, compression and random-byte functions. */
public final class EncryptionFunctions {
  private static final int LENGTH_CORRUPTED = 1258;
  private static final int DATA_CORRUPTED = 1259;
  private static final int INCORRECT_PARAMETERS = 1583;
  private static final int UNKNOWN_WARNING = 1105;
  private static final int MAX_RANDOM_BYTES = 1024;

  /** Compressed data starts with its uncompressed length. */
  private static final int HEADER_BYTES = 4;

  private static final int BUFFER_BYTES = 8192;
  private static final SecureRandom RANDOM = Randoms.secure();

  private EncryptionFunctions() {}

  public static void define(FunctionTable table) {
    table.define(ScalarFuncSig.MD5, digest("MD5"));
    table.define(ScalarFuncSig.SHA1, digest("SHA-1"));
    table.define(
        ScalarFuncSig.SHA2,
        Signature.strict(BYTES, List.of(BYTES, INT), EncryptionFunctions::sha2));
    table.define(
        ScalarFuncSig.Password,
        Signature.of(BYTES, List.of(BYTES), site -> EncryptionFunctions::password));
    table.define(ScalarFuncSig.Compress, Texts.ofText(BYTES, EncryptionFunctions::compress));
    table.define(
        ScalarFuncSig.Uncompress,
        Signature.strict(BYTES, List.of(BYTES), EncryptionFunctions::uncompress));
    table.define(
        ScalarFuncSig.UncompressedLength,
        Signature.strict(INT, List.of(BYTES), EncryptionFunctions::uncompressedLength));
    table.define(
        ScalarFuncSig.RandomBytes,
        Signature.strict(
            BYTES,
            List.of(INT),
            (context, arguments, row, result) -> {
              long length = arguments[0].longAt(row);
              if (length < 1 || length > MAX_RANDOM_BYTES) {
                throw EvalException.outOfRange("length", "random_bytes");
              }
              context.markNondeterministic();
              byte[] bytes = new byte[(int) length];
              RANDOM.nextBytes(bytes);
              result.appendBytes(bytes);
            }));
  }

  private static Signature digest(String algorithm) {
    return Texts.ofText(
        BYTES, (text, from, to, result) -> result.appendBytes(digest(algorithm, text, from, to)));
  }

  /** Returns the digest in hex. */
  private static byte[] digest(String algorithm, byte[] text, int from, int to) {
    try {
      MessageDigest digest = MessageDigest.getInstance(algorithm);
      digest.update(text, from, to - from);
      return HexFormat.of().formatHex(digest.digest()).getBytes(ISO_8859_1);
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException(e);
    }
  }

  private static void sha2(EvalContext context, Column[] arguments, int row, Column result) {
    long bits = arguments[1].longAt(row);
    if (bits != 0 && bits != 224 && bits != 256 && bits != 384 && bits != 512) {
      context.warn(
          new EvalException(
              INCORRECT_PARAMETERS, "Incorrect parameters in the call to native function 'sha2'"));
      result.appendNull();
      return;
    }
    Column text = arguments[0];
    result.appendBytes(
        digest(
            "SHA-" + (bits == 0 ? 256 : bits), text.bytes(), text.startAt(row), text.endAt(row)));
  }

  /** As in TiKV, but unlike MySQL, the second round hashes the hex digits of the first digest. */
  private static void password(EvalContext context, Column[] arguments, int rows, Column result) {
    Column texts = arguments[0];
    for (int row = 0; row < rows; row++) {
      context.warn(UNKNOWN_WARNING, "Warning: Deprecated syntax PASSWORD");
      if (texts.isNull(row) || texts.startAt(row) == texts.endAt(row)) {
        result.appendFrom(texts, row);
        continue;
      }
      byte[] firstDigest = digest("SHA-1", texts.bytes(), texts.startAt(row), texts.endAt(row));
      byte[] secondDigest = digest("SHA-1", firstDigest, 0, firstDigest.length);
      result.appendBytes(("*" + new String(secondDigest, ISO_8859_1)).getBytes(ISO_8859_1));
    }
  }

  private static void compress(byte[] text, int from, int to, Column result) {
    if (from == to) {
      result.appendBytes(text, from, to);
      return;
    }
    ByteArrayOutputStream compressed = new ByteArrayOutputStream();
    for (int shift = 0; shift < Integer.SIZE; shift += Byte.SIZE) {
      compressed.write(to - from >>> shift);
    }
    try (Deflater deflater = new Deflater()) {
      deflater.setInput(text, from, to - from);
      deflater.finish();
      byte[] buffer = new byte[BUFFER_BYTES];
      int lastByte = 0;
      while (!deflater.finished()) {
        int length = deflater.deflate(buffer);
        compressed.write(buffer, 0, length);
        lastByte = length > 0 ? buffer[length - 1] : lastByte;
      }
      if (lastByte == ' ') {
        // A CHAR column would strip a trailing space.
        compressed.write('.');
      }
    }
    result.appendBytes(compressed.toByteArray());
  }

  private static long declaredLength(Column text, int row) {
    long length = 0;
    for (int i = HEADER_BYTES - 1; i >= 0; i--) {
      length = length << Byte.SIZE | text.bytes()[text.startAt(row) + i] & 0xFF;
    }
    return length;
  }

  private static void uncompress(EvalContext context, Column[] arguments, int row, Column result) {
    Column text = arguments[0];
    int size = text.endAt(row) - text.startAt(row);
    if (size == 0) {
      result.appendFrom(text, row);
      return;
    }
    long length = size <= HEADER_BYTES ? 0 : declaredLength(text, row);
    ByteWriter out = QueryMemory.scratchBuffer();
    long inflated =
        size <= HEADER_BYTES
            ? 0
            : inflate(text.bytes(), text.startAt(row) + HEADER_BYTES, text.endAt(row), length, out);
    if (inflated > 0 && inflated <= length) {
      result.appendBytes(out.array(), 0, out.size());
      return;
    }
    if (inflated > length) {
      context.warn(
          new EvalException(
              LENGTH_CORRUPTED,
              "ZLIB: Not enough room in the output buffer (probably, length of uncompressed data"
                  + " was corrupted)"));
    } else {
      warnCorrupt(context);
    }
    result.appendNull();
  }

  /**
   * Inflates the data, keeping at most {@code max} bytes. Returns the full inflated length, or 0 if
   * the data is corrupt.
   */
  private static long inflate(byte[] text, int from, int to, long max, ByteWriter out) {
    try (Inflater inflater = new Inflater()) {
      inflater.setInput(text, from, to - from);
      byte[] buffer = new byte[BUFFER_BYTES];
      long total = 0;
      while (!inflater.finished()) {
        int length = inflater.inflate(buffer);
        if (inflater.needsDictionary()) {
          return 0;
        }
        if (length == 0 && inflater.needsInput()) {
          // Truncated input is not an error: return what was inflated so far.
          return total;
        }
        total += length;
        if (total <= max) {
          out.write(buffer, 0, length);
        }
      }
      return total;
    } catch (DataFormatException e) {
      return 0;
    }
  }

  private static void warnCorrupt(EvalContext context) {
    context.warn(new EvalException(DATA_CORRUPTED, "ZLIB: Input data corrupted"));
  }

  private static void uncompressedLength(
      EvalContext context, Column[] arguments, int row, Column result) {
    Column text = arguments[0];
    int size = text.endAt(row) - text.startAt(row);
    if (size > 0 && size <= HEADER_BYTES) {
      warnCorrupt(context);
    }
    result.appendLong(size <= HEADER_BYTES ? 0 : declaredLength(text, row));
  }
}
