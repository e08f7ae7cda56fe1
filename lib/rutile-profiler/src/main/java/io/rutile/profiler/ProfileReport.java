package io.rutile.profiler;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import one.convert.Arguments;
import one.convert.JfrToFlame;
import one.convert.JfrToPprof;
import one.jfr.JfrReader;

/**
 * A finished profile, which can be rendered in several formats. Immutable; each format is generated
 * on demand.
 */
public final class ProfileReport {
  private final ProfileEvent event;
  private final byte[] recording;

  private ProfileReport(ProfileEvent event, byte[] recording) {
    this.event = event;
    this.recording = recording;
  }

  static ProfileReport read(ProfileEvent event, Path recording) throws IOException {
    return new ProfileReport(event, Files.readAllBytes(recording));
  }

  /** The sampled event. */
  public ProfileEvent event() {
    return event;
  }

  /** An interactive flame graph, titled with the event. */
  public byte[] flameGraph() {
    return flameGraph(event.title());
  }

  /**
   * An interactive flame graph as a self-contained UTF-8 HTML page. Threads are at the top, and
   * callees below their callers.
   */
  public byte[] flameGraph(String title) {
    byte[] page = convertToFlame("--title", SvgFlameGraph.escape(title), "--inverted");
    return patchPage(new String(page, StandardCharsets.UTF_8)).getBytes(StandardCharsets.UTF_8);
  }

  /**
   * Fixes two flaws in the converter's page: the title overlaps the buttons on a phone, and a frame
   * name that does not fit is truncated to its package, which most frames share, instead of to its
   * method.
   */
  private static String patchPage(String page) {
    return page.replaceFirst(
            "</style>",
            """
            	@media (max-width: 60em) {
            		h1 {font-size: 14px; text-align: left; margin: 0 0 4px 0}
            		header {margin: 0 0 6px 0}
            	}
            </style>
            <meta name='viewport' content='width=device-width'>\
            """)
        .replace(
            "const title = f.title.length <= chars ? f.title : f.title.substring(0, chars - 2)",
            """
            const name = f.title.length <= chars ? f.title : f.title.replace(/^(\\w+\\/)+/, '');
            					const title = name.length <= chars ? name : name.substring(0, chars - 2)\
            """);
  }

  /** An SVG flame graph, titled with the event. */
  public byte[] svg() {
    return svg(event.title());
  }

  /** A static SVG flame graph with the same layout. Hovering over a frame shows its share. */
  public byte[] svg(String title) {
    return SvgFlameGraph.of(title, new String(collapsed(), StandardCharsets.UTF_8))
        .getBytes(StandardCharsets.UTF_8);
  }

  /** Collapsed stacks in UTF-8: a line per stack, with semicolon-separated frames and a count. */
  public byte[] collapsed() {
    return convertToFlame("--output", "collapsed");
  }

  /** The profile as an uncompressed pprof message. */
  public byte[] pprof() {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    try (JfrReader reader = new JfrReader(ByteBuffer.wrap(recording))) {
      JfrToPprof converter = new JfrToPprof(reader, arguments());
      converter.convert();
      converter.dump(out);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return out.toByteArray();
  }

  private byte[] convertToFlame(String... options) {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    try (JfrReader reader = new JfrReader(ByteBuffer.wrap(recording))) {
      JfrToFlame converter = new JfrToFlame(reader, arguments(options));
      converter.convert();
      converter.dump(out);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return out.toByteArray();
  }

  private Arguments arguments(String... extraArguments) {
    List<String> all = new ArrayList<>(List.of(extraArguments));
    all.add("--threads");
    if (event != ProfileEvent.CPU) {
      all.add(event == ProfileEvent.LOCK ? "--lock" : "--alloc");
      all.add("--total");
    }
    return new Arguments(all.toArray(new String[0]));
  }
}
