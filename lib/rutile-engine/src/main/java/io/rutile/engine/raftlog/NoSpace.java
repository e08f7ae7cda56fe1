package io.rutile.engine.raftlog;

import java.io.IOException;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.charset.Charset;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/**
 * Distinguishes a full disk from other I/O errors. The JDK exposes no errno, only the C library's
 * localized message, so this compares it with the output of {@code strerror}.
 */
final class NoSpace {
  private static final int ENOSPC = 28;
  private static final int EDQUOT = System.getProperty("os.name").equals("Linux") ? 122 : 69;

  private static final List<String> MESSAGES = loadMessages();

  private NoSpace() {}

  /** Whether the disk is full or the user's quota is exhausted. */
  static boolean isCauseOf(IOException failure) {
    String message = failure.getMessage();
    if (message == null) {
      return false;
    }
    String text = message.toLowerCase(Locale.ROOT);
    return MESSAGES.stream().anyMatch(text::contains);
  }

  private static List<String> loadMessages() {
    List<String> texts = new ArrayList<>(List.of("no space left", "quota exceeded"));
    try {
      texts.add(strerror(ENOSPC));
      texts.add(strerror(EDQUOT));
    } catch (Throwable e) {
      // Without strerror, the English messages are the best guess.
    }
    return List.copyOf(texts);
  }

  @SuppressWarnings("restricted") // One call into the C library.
  private static String strerror(int errno) throws Throwable {
    MemorySegment text =
        (MemorySegment)
            Linker.nativeLinker()
                .downcallHandle(
                    Linker.nativeLinker().defaultLookup().findOrThrow("strerror"),
                    FunctionDescriptor.of(ValueLayout.ADDRESS, ValueLayout.JAVA_INT))
                .invokeExact(errno);
    Charset charset = Charset.forName(System.getProperty("sun.jnu.encoding", "UTF-8"));
    return text.reinterpret(Long.MAX_VALUE).getString(0, charset).toLowerCase(Locale.ROOT);
  }
}
