package io.rutile.base.log;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.util.LogbackMDCAdapter;
import ch.qos.logback.core.read.ListAppender;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class BackgroundAppenderTest {
  private final CompletableFuture<Void> diskRecovered = new CompletableFuture<>();
  private final ListAppender<ILoggingEvent> disk =
      new ListAppender<>() {
        @Override
        protected void append(ILoggingEvent event) {
          diskRecovered.join();
          super.append(event);
        }
      };
  private final BackgroundAppender appender = new BackgroundAppender(disk);
  private final LoggerContext context = new LoggerContext();
  private final Logger log = context.getLogger(Logger.ROOT_LOGGER_NAME);

  @BeforeEach
  void start() {
    disk.start();
    context.setMDCAdapter(new LogbackMDCAdapter());
    appender.setContext(context);
    appender.start();
    log.addAppender(appender);
  }

  @Test
  void hungDiskDoesNotBlockCallersOrLoseEvents() {
    log.info("first");
    log.info("second");
    diskRecovered.complete(null);
    appender.stop();

    assertThat(disk.list).extracting(ILoggingEvent::getMessage).containsExactly("first", "second");
  }

  @Test
  void eventsOverQueueByteLimitAreDroppedAndCounted() {
    String mebibyte = "x".repeat(1 << 20);
    for (int i = 0; i < 20; i++) {
      log.info(mebibyte);
    }
    diskRecovered.complete(null);
    appender.flush();
    appender.stop();

    assertThat(disk.list).hasSize(17);
    assertThat(disk.list.getLast().getMessage()).startsWith("dropped log events");
    assertThat(disk.list.getLast().getKeyValuePairs().getFirst().value).isEqualTo(4L);
  }
}
