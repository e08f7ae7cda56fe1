package io.rutile.coprocessor.collation;

import java.nio.charset.Charset;

/**
 * GB18030 and GBK code tables, derived from the JDK's GB18030-2022 charset. GBK is defined as in
 * Go's libraries, and so in TiDB: the two-byte codes, excluding private use and later additions.
 */
final class GbCodes {
  static final Charset GB18030 = Charset.forName("GB18030");

  private static final int BMP_SIZE = 0x10000;

  /** The lead byte of U+10000. Later code points follow consecutively. */
  private static final int SUPPLEMENTARY_LEAD_BYTE = 0x90;

  private static final char EURO = '€';
  private static final char GBK_EURO = 0x80;

  private static final int[] CODES = buildCodes();

  private GbCodes() {}

  /** The bytes of the character's code, as an unsigned big-endian integer. */
  static int gb18030(int character) {
    if (character < BMP_SIZE) {
      return CODES[character];
    }
    int index = character - BMP_SIZE;
    return SUPPLEMENTARY_LEAD_BYTE + index / 12600 << 24
        | 0x30 + index / 1260 % 10 << 16
        | 0x81 + index / 10 % 126 << 8
        | 0x30 + index % 10;
  }

  /** The linear index of a four-byte code. */
  static int index(int code) {
    return ((code >>> 24) - 0x81) * 12600
        + ((code >>> 16 & 0xFF) - 0x30) * 1260
        + ((code >>> 8 & 0xFF) - 0x81) * 10
        + (code & 0xFF)
        - 0x30;
  }

  /** Returns the character's GBK code, or 0 if GBK lacks the character. */
  static int gbk(int character) {
    if (character < 0x80) {
      return character;
    }
    return character < BMP_SIZE ? Gbk.CODES[character] : 0;
  }

  /** The character for a two-byte GBK code, or 0. */
  static char fromGbk(int code) {
    return Gbk.CHARACTERS[code];
  }

  private static int[] buildCodes() {
    StringBuilder characters = new StringBuilder();
    for (char character = 0; character < Character.MAX_VALUE; character++) {
      characters.append(Character.isSurrogate(character) ? '?' : character);
    }
    byte[] bytes = characters.append(Character.MAX_VALUE).toString().getBytes(GB18030);
    int[] codes = new int[BMP_SIZE];
    int pos = 0;
    for (int character = 0; character < BMP_SIZE; character++) {
      int width = width(bytes, pos);
      for (int i = 0; i < width; i++) {
        codes[character] = codes[character] << 8 | bytes[pos++] & 0xFF;
      }
    }
    return codes;
  }

  private static int width(byte[] bytes, int pos) {
    if (bytes[pos] >= 0) {
      return 1;
    }
    return bytes[pos + 1] >= '0' && bytes[pos + 1] <= '9' ? 4 : 2;
  }

  private static final class Gbk {
    static final char[] CODES = new char[BMP_SIZE];
    static final char[] CHARACTERS = new char[BMP_SIZE];

    static {
      for (int character = 0x80; character < BMP_SIZE; character++) {
        int code = GbCodes.CODES[character];
        if (code >>> 16 == 0 && code > 0xFF && !isExcludedFromGbk((char) character)) {
          CODES[character] = (char) code;
          CHARACTERS[code] = (char) character;
        }
      }
      CHARACTERS[CODES[EURO]] = 0;
      CODES[EURO] = GBK_EURO;
    }

    private static boolean isExcludedFromGbk(char character) {
      return character >= 0xE000 && character < 0xF900
          || character >= 0x9FB4 && character <= 0x9FBB
          || character >= 0xFE10 && character <= 0xFE19
          || character == 0x1E3F;
    }
  }
}
