package io.rutile.base.log;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.Appender;
import ch.qos.logback.core.AppenderBase;
import ch.qos.logback.core.ConsoleAppender;
import ch.qos.logback.core.FileAppender;
import ch.qos.logback.core.OutputStreamAppender;
import ch.qos.logback.core.filter.Filter;
import ch.qos.logback.core.rolling.RollingFileAppender;
import ch.qos.logback.core.spi.FilterReply;
import io.rutile.base.clock.Clock;
import io.rutile.base.config.ConfigException;
import io.rutile.base.text.Causes;
import io.rutile.base.thread.Fatal;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Iterator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.Marker;

/**
 * Initializes the process's logging and changes its level. Global, because slf4j is. Thread-safe.
 */
public final class Logging {
  /** Libraries whose debug output would drown out Rutile's. */
  private static final List<String> LIBRARIES = List.of("io.grpc", "io.netty");

  /** Cloud libraries, whose events may quote credentials. Their callers report the failures. */
  private static final List<String> SILENCED =
      List.of("com.azure", "com.microsoft.aad", "reactor", "software.amazon");

  private Logging() {}

  /**
   * Starts logging as configured. Events are written in the background.
   *
   * @throws ConfigException if the file cannot be written
   */
  public static void start(LogConfig config) {
    LoggerContext context = context();
    context.reset();
    configure(context, config, backgroundAppender(appender(config, context), context));
  }

  /** Configures synchronous logging, for tools, which log few events. */
  static void configure(LoggerContext context, LogConfig config) {
    configure(context, config, appender(config, context));
  }

  private static void configure(
      LoggerContext context, LogConfig config, Appender<ILoggingEvent> appender) {
    ErrorCounter errors = new ErrorCounter();
    errors.setContext(context);
    errors.start();
    attach(context.getLogger(Logger.ROOT_LOGGER_NAME), appender);
    context.getLogger(Logger.ROOT_LOGGER_NAME).addAppender(errors);
    setLevel(context, config.level());
  }

  /**
   * Redirects one logger to its own file, which rotates like the main log. Call after {@link
   * #start}.
   *
   * @throws ConfigException if the file cannot be written
   */
  public static void redirectToFile(String logger, String filename, LogConfig config) {
    LoggerContext context = context();
    context.getLogger(logger).setAdditive(false);
    attach(
        context.getLogger(logger),
        backgroundAppender(appender(config.withFile(filename), context), context));
  }

  /**
   * Adds the appender with a level filter. The filter runs on the thread that logs, because the
   * level may change before a queued event is written.
   */
  private static void attach(
      ch.qos.logback.classic.Logger logger, Appender<ILoggingEvent> appender) {
    appender.addFilter(new FatalOnlyFilter());
    logger.addAppender(appender);
  }

  private static BackgroundAppender backgroundAppender(
      Appender<ILoggingEvent> target, LoggerContext context) {
    BackgroundAppender appender = new BackgroundAppender(target);
    appender.setContext(context);
    appender.start();
    return appender;
  }

  /** Waits until the queued events are written. Times out if the disk hangs. */
  public static void flush() {
    for (ch.qos.logback.classic.Logger logger : context().getLoggerList()) {
      logger
          .iteratorForAppenders()
          .forEachRemaining(appender -> {
            if (appender instanceof BackgroundAppender background) {
              background.flush();
            }
          });
    }
  }

  private static OutputStreamAppender<ILoggingEvent> appender(
      LogConfig config, LoggerContext context) {
    LineEncoder encoder = new LineEncoder(config.format().equals("json"), config.enableTimestamp());
    encoder.setContext(context);
    encoder.start();
    OutputStreamAppender<ILoggingEvent> appender =
        config.file().filename().isEmpty() ? console(context) : file(config.file(), context);
    appender.setEncoder(encoder);
    appender.start();
    return appender;
  }

  /**
   * Changes the log level.
   *
   * @throws IllegalArgumentException if there is no such level
   */
  public static void setLevel(String name) {
    setLevel(context(), name);
  }

  private static void setLevel(LoggerContext context, String name) {
    Level level = parse(name);
    FatalOnlyFilter.fatalOnly = name.equalsIgnoreCase("fatal");
    context.getLogger(Logger.ROOT_LOGGER_NAME).setLevel(level);
    Level libraryLevel = level.isGreaterOrEqual(Level.INFO) ? level : Level.INFO;
    LIBRARIES.forEach(library -> context.getLogger(library).setLevel(libraryLevel));
    SILENCED.forEach(library -> context.getLogger(library).setLevel(Level.OFF));
  }

  /** The current log file, if any. */
  public static Optional<Path> file() {
    Iterator<Appender<ILoggingEvent>> appenders =
        context().getLogger(Logger.ROOT_LOGGER_NAME).iteratorForAppenders();
    while (appenders.hasNext()) {
      if (appenders.next() instanceof BackgroundAppender background
          && background.target() instanceof FileAppender<ILoggingEvent> file) {
        return Optional.of(Path.of(file.getFile()));
      }
    }
    return Optional.empty();
  }

  private static Level parse(String name) {
    return switch (name.toLowerCase(Locale.ROOT)) {
      case "trace" -> Level.TRACE;
      case "debug" -> Level.DEBUG;
      case "info" -> Level.INFO;
      case "warn", "warning" -> Level.WARN;
      case "error", "critical", "fatal" -> Level.ERROR;
      default ->
          throw new IllegalArgumentException(
              "\""
                  + name
                  + "\" is not a log level: expected one of trace, debug, info, warn, error,"
                  + " fatal");
    };
  }

  private static LoggerContext context() {
    return (LoggerContext) LoggerFactory.getILoggerFactory();
  }

  private static OutputStreamAppender<ILoggingEvent> console(LoggerContext context) {
    ConsoleAppender<ILoggingEvent> console = new ConsoleAppender<>();
    console.setContext(context);
    console.setTarget("System.err");
    return console;
  }

  private static OutputStreamAppender<ILoggingEvent> file(
      LogConfig.LogFile config, LoggerContext context) {
    Path path = Path.of(config.filename()).toAbsolutePath();
    try {
      Path parent = path.getParent();
      if (parent != null) {
        Files.createDirectories(parent);
      }
      if (Files.isDirectory(path) || (Files.exists(path) && !Files.isWritable(path))) {
        throw new ConfigException("log.file.filename = \"" + path + "\": not a writable file");
      }
    } catch (IOException e) {
      throw new ConfigException(
          "log.file.filename = \"" + path + "\": cannot be written: " + Causes.describe(e));
    }
    RollingFileAppender<ILoggingEvent> appender = new RollingFileAppender<>();
    SizeRotation rotation =
        new SizeRotation(
            path,
            (long) config.maxSize() << 20,
            config.maxDays(),
            config.maxBackups(),
            Clock.system());
    rotation.setContext(context);
    appender.setContext(context);
    appender.setFile(path.toString());
    appender.setRollingPolicy(rotation);
    appender.setTriggeringPolicy(rotation);
    rotation.start();
    return appender;
  }

  /** Implements the level fatal, which Logback lacks, by passing only events with that marker. */
  private static final class FatalOnlyFilter extends Filter<ILoggingEvent> {
    private static volatile boolean fatalOnly;

    @Override
    public FilterReply decide(ILoggingEvent event) {
      return fatalOnly && !isFatal(event.getMarkerList()) ? FilterReply.DENY : FilterReply.NEUTRAL;
    }
  }

  private static final class ErrorCounter extends AppenderBase<ILoggingEvent> {
    @Override
    protected void append(ILoggingEvent event) {
      if (event.getLevel().isGreaterOrEqual(Level.ERROR)) {
        ErrorCounts.count(event.getLoggerName());
      }
    }
  }

  static boolean isFatal(@Nullable List<Marker> markers) {
    return markers != null && markers.contains(Fatal.FATAL);
  }
}
