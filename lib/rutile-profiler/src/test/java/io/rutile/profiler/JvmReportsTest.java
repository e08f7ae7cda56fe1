package io.rutile.profiler;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class JvmReportsTest {
  @Test
  void countsLiveObjects() {
    assertThat(JvmReports.liveClasses()).contains("java.lang.String");
  }

  @Test
  void listsVirtualThreadsToo() throws Exception {
    CountDownLatch end = new CountDownLatch(1);
    Thread waiting = Thread.ofVirtual().name("waits-here").start(() -> await(end));
    try {
      assertThat(JvmReports.threads()).contains("waits-here", "\"main\"");
    } finally {
      end.countDown();
      waiting.join();
    }
  }

  @Test
  void theWorkDirectoryMayHaveSpacesInItsName(@TempDir Path directory) throws IOException {
    String property = "one.profiler.extractPath";
    System.setProperty(property, Files.createDirectory(directory.resolve("my files")).toString());
    try {
      assertThat(JvmReports.threads()).contains("\"main\"");
    } finally {
      System.clearProperty(property);
    }
  }

  private static void await(CountDownLatch latch) {
    try {
      latch.await();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  @Test
  void closingProfileTakerStopsRunningProfile() throws Exception {
    ProfileTaker taker = new ProfileTaker();
    CompletableFuture<Boolean> ended = new CompletableFuture<>();
    Thread.ofVirtual()
        .start(() -> {
          try {
            ended.complete(taker.take(600, 10) == null);
          } catch (Throwable e) {
            ended.completeExceptionally(e);
          }
        });
    taker.close();
    assertThat(ended.get()).isTrue();
  }
}
