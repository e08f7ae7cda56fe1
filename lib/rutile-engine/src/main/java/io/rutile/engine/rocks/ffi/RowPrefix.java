package io.rutile.engine.rocks.ffi;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.invoke.MethodHandle;
import java.util.HexFormat;
import org.jspecify.annotations.Nullable;
import org.rocksdb.Options;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The write CF's prefix extractor, which strips a key's timestamp so that Bloom filters cover rows
 * instead of versions.
 *
 * <p>RocksDB has only fixed-length extractors built in, and its C API takes function pointers.
 * Upcalls would enter the JVM twice for every key that is written, flushed or compacted, and for
 * every file that a seek considers. The three functions are a few instructions each, so they are
 * given as machine code instead, and tested before use. On other platforms there is no extractor,
 * and reads are merely slower.
 */
@SuppressWarnings("restricted") // This class exists to call C.
public final class RowPrefix {
  private static final Logger LOG = LoggerFactory.getLogger(RowPrefix.class);

  /** Stored in every SST file. Filters that were built under another name are ignored. */
  private static final String NAME = "rutile.RowPrefix";

  /**
   * The functions, in hex.
   *
   * @param transform {@code (state, key, length, *prefixLength)} returns {@code key} and stores
   *     {@code max(length - 8, 0)}
   * @param inDomain returns 1
   * @param name returns its argument, the state, which points at {@link #NAME}; also the destructor
   */
  private record Code(String transform, String inDomain, String name) {}

  private static final Code X86_64 =
      new Code(
          "31c0" // xor eax, eax
              + "4883ea08" // sub rdx, 8
              + "480f42d0" // cmovb rdx, rax
              + "488911" // mov [rcx], rdx
              + "4889f0" // mov rax, rsi
              + "c3", // ret
          "b801000000c3", // mov eax, 1; ret
          "4889f8c3"); // mov rax, rdi; ret

  private static final Code AARCH64 =
      new Code(
          "422000f1" // subs x2, x2, 8
              + "42209f9a" // csel x2, x2, xzr, hs
              + "620000f9" // str x2, [x3]
              + "e00301aa" // mov x0, x1
              + "c0035fd6", // ret
          "20008052c0035fd6", // mov w0, 1; ret
          "c0035fd6"); // ret

  private static final long TRANSFORM_OFFSET = 0;
  private static final long IN_DOMAIN_OFFSET = 32;
  private static final long NAME_FUNCTION_OFFSET = 64;
  private static final long NAME_OFFSET = 96;

  private static final @Nullable MemorySegment PAGE = load();

  private RowPrefix() {}

  public static boolean isAvailable() {
    return PAGE != null;
  }

  /** Sets the extractor, where it is available. The options own the new native object. */
  public static void install(Options options) {
    if (PAGE == null) {
      return;
    }
    long page = PAGE.address();
    MethodHandle create =
        Symbols.function(
            "slicetransform_create",
            FunctionDescriptor.of(
                JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG));
    MethodHandle set =
        Symbols.function(
            "options_set_prefix_extractor", FunctionDescriptor.ofVoid(JAVA_LONG, JAVA_LONG));
    try {
      long name = page + NAME_FUNCTION_OFFSET;
      long extractor =
          (long)
              create.invokeExact(
                  page + NAME_OFFSET, name, page + TRANSFORM_OFFSET, page + IN_DOMAIN_OFFSET, name);
      set.invokeExact(options.getNativeHandle(), extractor);
    } catch (Throwable e) {
      throw Symbols.failure(e);
    }
  }

  private static @Nullable MemorySegment load() {
    Platform platform = Platform.current();
    if (platform == null || !RocksLibrary.version().equals(RocksLibrary.AUDITED_VERSION)) {
      return null;
    }
    MemorySegment page = MachineCode.load(platform, assemble(platform));
    try {
      if (page != null && prefixLength(page, 30) == 22 && prefixLength(page, 7) == 0) {
        return page;
      }
    } catch (Throwable e) {
      throw Symbols.failure(e);
    }
    LOG.warn("failed to set up the prefix extractor; the write CF has no Bloom filters");
    return null;
  }

  private static byte[] assemble(Platform platform) {
    Code code =
        switch (platform) {
          case LINUX_X86_64 -> X86_64;
          case LINUX_AARCH64 -> AARCH64;
        };
    byte[] bytes = new byte[(int) NAME_OFFSET + NAME.length() + 1];
    MemorySegment page = MemorySegment.ofArray(bytes);
    put(page, TRANSFORM_OFFSET, code.transform());
    put(page, IN_DOMAIN_OFFSET, code.inDomain());
    put(page, NAME_FUNCTION_OFFSET, code.name());
    page.setString(NAME_OFFSET, NAME);
    return bytes;
  }

  private static void put(MemorySegment page, long offset, String hex) {
    byte[] code = HexFormat.of().parseHex(hex);
    MemorySegment.copy(code, 0, page, JAVA_BYTE, offset, code.length);
  }

  private static long prefixLength(MemorySegment page, long keyLength) throws Throwable {
    MethodHandle transform =
        Linker.nativeLinker()
            .downcallHandle(
                page.asSlice(TRANSFORM_OFFSET),
                FunctionDescriptor.of(JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG));
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment length = arena.allocate(JAVA_LONG);
      long key = page.address() + NAME_OFFSET;
      long prefix = (long) transform.invokeExact(0L, key, keyLength, length.address());
      return prefix == key ? length.get(JAVA_LONG, 0) : -1;
    }
  }
}
