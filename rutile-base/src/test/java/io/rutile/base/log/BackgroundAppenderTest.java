package io.rutile.base.log;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.util.LogbackMDCAdapter;
import ch.qos.logback.core.read.ListAppender;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class BackgroundAppenderTest {
  @Test
  void aHungDiskBlocksNoCallerAndLosesNoEvent() {
    CompletableFuture<Void> thawed = new CompletableFuture<>();
    ListAppender<ILoggingEvent> disk =
        new ListAppender<>() {
          @Override
          protected void append(ILoggingEvent event) {
            thawed.join();
            super.append(event);
          }
        };
    disk.start();
    LoggerContext context = new LoggerContext();
    context.setMDCAdapter(new LogbackMDCAdapter());
    BackgroundAppender appender = new BackgroundAppender(disk);
    appender.setContext(context);
    appender.start();
    Logger log = context.getLogger("test");
    log.addAppender(appender);

    log.info("first");
    log.info("second");
    thawed.complete(null);
    appender.stop();

    assertThat(disk.list).extracting(ILoggingEvent::getMessage).containsExactly("first", "second");
  }
}
