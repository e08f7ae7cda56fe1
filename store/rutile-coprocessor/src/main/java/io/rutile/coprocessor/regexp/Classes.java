package io.rutile.coprocessor.regexp;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.IntPredicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Named Unicode and POSIX character classes, and case folding of classes. */
final class Classes {
  static final CharacterClass DIGITS =
      collect(character -> Character.getType(character) == Character.DECIMAL_DIGIT_NUMBER);

  static final CharacterClass SPACES =
      CharacterClass.of(
          0x09, 0x0D, ' ', ' ', 0x85, 0x85, 0xA0, 0xA0, 0x1680, 0x1680, 0x2000, 0x200A, 0x2028,
          0x2029, 0x202F, 0x202F, 0x205F, 0x205F, 0x3000, 0x3000);

  static final CharacterClass WORDS = collect(Classes::isWord);

  static final CharacterClass ASCII_DIGITS = CharacterClass.of('0', '9');
  static final CharacterClass ASCII_SPACES = CharacterClass.of(0x09, 0x0D, ' ', ' ');
  static final CharacterClass ASCII_WORDS =
      CharacterClass.of('0', '9', 'A', 'Z', '_', '_', 'a', 'z');

  private static final Map<String, CharacterClass> POSIX =
      Map.ofEntries(
          Map.entry("alnum", CharacterClass.of('0', '9', 'A', 'Z', 'a', 'z')),
          Map.entry("alpha", CharacterClass.of('A', 'Z', 'a', 'z')),
          Map.entry("ascii", CharacterClass.of(0, 0x7F)),
          Map.entry("blank", CharacterClass.of('\t', '\t', ' ', ' ')),
          Map.entry("cntrl", CharacterClass.of(0, 0x1F, 0x7F, 0x7F)),
          Map.entry("digit", ASCII_DIGITS),
          Map.entry("graph", CharacterClass.of('!', '~')),
          Map.entry("lower", CharacterClass.of('a', 'z')),
          Map.entry("print", CharacterClass.of(' ', '~')),
          Map.entry("punct", CharacterClass.of('!', '/', ':', '@', '[', '`', '{', '~')),
          Map.entry("space", ASCII_SPACES),
          Map.entry("upper", CharacterClass.of('A', 'Z')),
          Map.entry("word", ASCII_WORDS),
          Map.entry("xdigit", CharacterClass.of('0', '9', 'A', 'F', 'a', 'f')));

  /** Each general category's short name, long name, and {@link Character#getType} values. */
  private static final String CATEGORIES =
      """
      lu uppercaseletter 1
      ll lowercaseletter 2
      lt titlecaseletter 3
      lc casedletter 1 2 3
      lm modifierletter 4
      lo otherletter 5
      l letter 1 2 3 4 5
      mn nonspacingmark 6
      me enclosingmark 7
      mc spacingmark 8
      m mark 6 7 8
      nd decimalnumber 9
      nl letternumber 10
      no othernumber 11
      n number 9 10 11
      zs spaceseparator 12
      zl lineseparator 13
      zp paragraphseparator 14
      z separator 12 13 14
      cc control 15
      cf format 16
      co privateuse 18
      cn unassigned 0
      c other 0 15 16 18
      pd dashpunctuation 20
      ps openpunctuation 21
      pe closepunctuation 22
      pc connectorpunctuation 23
      po otherpunctuation 24
      pi initialpunctuation 29
      pf finalpunctuation 30
      p punctuation 20 21 22 23 24 29 30
      sm mathsymbol 25
      sc currencysymbol 26
      sk modifiersymbol 27
      so othersymbol 28
      s symbol 25 26 27 28
      """;

  private static final Map<String, Integer> CATEGORY_BITS = categories();

  private static final Map<String, IntPredicate> PROPERTIES =
      Map.ofEntries(
          Map.entry("alphabetic", Character::isAlphabetic),
          Map.entry("alpha", Character::isAlphabetic),
          Map.entry("lowercase", Character::isLowerCase),
          Map.entry("lower", Character::isLowerCase),
          Map.entry("uppercase", Character::isUpperCase),
          Map.entry("upper", Character::isUpperCase),
          Map.entry("ideographic", Character::isIdeographic),
          Map.entry("ideo", Character::isIdeographic),
          Map.entry("whitespace", SPACES::contains),
          Map.entry("wspace", SPACES::contains),
          Map.entry("space", SPACES::contains),
          Map.entry("emoji", Character::isEmoji),
          Map.entry("emojipresentation", Character::isEmojiPresentation),
          Map.entry("emojimodifier", Character::isEmojiModifier),
          Map.entry("emojimodifierbase", Character::isEmojiModifierBase),
          Map.entry("emojicomponent", Character::isEmojiComponent),
          Map.entry("extendedpictographic", Character::isExtendedPictographic),
          Map.entry("any", character -> true),
          Map.entry("assigned", character -> Character.getType(character) != 0),
          Map.entry("ascii", character -> character < 0x80));

  private static final Map<String, Character.UnicodeScript> SCRIPTS =
      Arrays.stream(Character.UnicodeScript.values())
          .collect(Collectors.toMap(script -> normalizeName(script.name()), script -> script));

  /** Caches named classes. Only valid names are stored, which bounds its size. */
  private static final Map<String, CharacterClass> NAMED = new ConcurrentHashMap<>();

  private static final int WORD_CATEGORIES =
      1 << Character.NON_SPACING_MARK
          | 1 << Character.ENCLOSING_MARK
          | 1 << Character.COMBINING_SPACING_MARK
          | 1 << Character.DECIMAL_DIGIT_NUMBER
          | 1 << Character.CONNECTOR_PUNCTUATION;

  private static final int ZERO_WIDTH_NON_JOINER = 0x200C;
  private static final int ZERO_WIDTH_JOINER = 0x200D;

  private Classes() {}

  private static Map<String, Integer> categories() {
    Map<String, Integer> categories = new HashMap<>();
    for (String line : CATEGORIES.split("\n")) {
      String[] words = line.split(" ");
      int bits = 0;
      for (int i = 2; i < words.length; i++) {
        bits |= 1 << Integer.parseInt(words[i]);
      }
      categories.put(words[0], bits);
      categories.put(words[1], bits);
    }
    return categories;
  }

  private static boolean isWord(int character) {
    return Character.isAlphabetic(character)
        || (WORD_CATEGORIES >> Character.getType(character) & 1) != 0
        || character == ZERO_WIDTH_NON_JOINER
        || character == ZERO_WIDTH_JOINER;
  }

  private static CharacterClass collect(IntPredicate members) {
    List<Integer> bounds = new ArrayList<>();
    boolean inside = false;
    for (int character = 0; character <= CharacterClass.MAX_CODE_POINT; character++) {
      if (members.test(character) != inside) {
        bounds.add(inside ? character - 1 : character);
        inside = !inside;
      }
    }
    if (inside) {
      bounds.add(CharacterClass.MAX_CODE_POINT);
    }
    return CharacterClass.of(bounds.stream().mapToInt(end -> end).toArray());
  }

  /** Returns the class {@code [:name:]}, or null if the name is unknown. */
  static @Nullable CharacterClass posix(String name) {
    return POSIX.get(name);
  }

  /** Returns the class {@code \p{name}}, or null if the name is unknown. */
  static @Nullable CharacterClass named(String name) {
    String normalized = normalizeName(name);
    IntPredicate property = PROPERTIES.get(normalized);
    if (property != null) {
      return NAMED.computeIfAbsent(normalized, key -> collect(property));
    }
    CharacterClass category = category(normalized);
    return category != null ? category : script(normalized);
  }

  /** Returns the class {@code \p{property=value}}, or null if either is unknown. */
  static @Nullable CharacterClass named(String property, String value) {
    return switch (normalizeName(property)) {
      case "gc", "generalcategory" -> category(normalizeName(value));
      case "sc", "script" -> script(normalizeName(value));
      default -> null;
    };
  }

  /** Whether {@link #named(String, String)} supports this property. */
  static boolean isProperty(String name) {
    return List.of("gc", "generalcategory", "sc", "script").contains(normalizeName(name));
  }

  private static @Nullable CharacterClass category(String name) {
    Integer bits = CATEGORY_BITS.get(name);
    return bits == null
        ? null
        : NAMED.computeIfAbsent(
            "gc=" + bits,
            key -> collect(character -> (bits >> Character.getType(character) & 1) != 0));
  }

  private static @Nullable CharacterClass script(String name) {
    Character.UnicodeScript script = SCRIPTS.get(name);
    if (script == null) {
      try {
        // This also resolves short names.
        script = Character.UnicodeScript.forName(name);
      } catch (IllegalArgumentException e) {
        return null;
      }
    }
    Character.UnicodeScript found = script;
    return NAMED.computeIfAbsent(
        "sc=" + found, key -> collect(character -> Character.UnicodeScript.of(character) == found));
  }

  /** Normalizes a name for loose matching. */
  private static String normalizeName(String name) {
    String lower = name.toLowerCase(Locale.ROOT);
    String rest = lower.startsWith("is") ? lower.substring(2) : lower;
    return rest.replaceAll("[ _-]|[^\\x00-\\x7f]", "");
  }

  /** Returns the class with all case variants of its characters added. */
  static CharacterClass ignoringCase(CharacterClass characters, boolean unicode) {
    List<Integer> bounds = new ArrayList<>();
    int single = characters.single();
    if (single >= 0) {
      addCaseVariants(Cases.VARIANTS_BY_CHAR.get(single), characters, unicode, bounds);
    } else {
      Cases.VARIANT_SETS.forEach(
          variants -> addCaseVariants(variants, characters, unicode, bounds));
    }
    if (bounds.isEmpty()) {
      return characters;
    }
    for (int end : characters.ranges()) {
      bounds.add(end);
    }
    return CharacterClass.of(bounds.stream().mapToInt(end -> end).toArray());
  }

  private static void addCaseVariants(
      int @Nullable [] variants, CharacterClass characters, boolean unicode, List<Integer> bounds) {
    if (variants == null) {
      return;
    }
    boolean member = false;
    for (int character : variants) {
      member |= characters.contains(character) && (unicode || character < 0x80);
    }
    for (int character : variants) {
      if (member && (unicode || character < 0x80)) {
        bounds.add(character);
        bounds.add(character);
      }
    }
  }

  /** Groups of letters that differ only in case. */
  private static final class Cases {
    /** The Turkish dotted and dotless i, which are not folded. */
    private static final String UNFOLDED = "\u0130\u0131";

    /** Case pairs that Unicode's simple case mappings miss. */
    private static final String[] PAIRS = {
      "\u00DF\u1E9E", "\u0390\u1FD3", "\u03B0\u1FE3", "\uFB05\uFB06"
    };

    static final List<int[]> VARIANT_SETS = buildVariantSets();
    static final Map<Integer, int[]> VARIANTS_BY_CHAR = new HashMap<>();

    static {
      for (int[] variants : VARIANT_SETS) {
        for (int character : variants) {
          VARIANTS_BY_CHAR.put(character, variants);
        }
      }
    }

    private static List<int[]> buildVariantSets() {
      Map<Integer, List<Integer>> variantsByFold = new HashMap<>();
      for (int character = 0; character <= CharacterClass.MAX_CODE_POINT; character++) {
        int upper = Character.toUpperCase(character);
        boolean cased = upper != character || Character.toLowerCase(character) != character;
        if (cased && UNFOLDED.indexOf(character) < 0) {
          variantsByFold
              .computeIfAbsent(Character.toLowerCase(upper), key -> new ArrayList<>())
              .add(character);
        }
      }
      List<int[]> all = new ArrayList<>();
      for (String pair : PAIRS) {
        all.add(pair.codePoints().toArray());
        pair.codePoints().forEach(variantsByFold::remove);
      }
      variantsByFold
          .values()
          .forEach(
              variants -> all.add(variants.stream().mapToInt(character -> character).toArray()));
      return all;
    }
  }
}
