package io.rutile.verify.dashboard;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;
import static org.awaitility.Awaitility.await;

import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import org.assertj.core.api.AbstractStringAssert;
import org.openqa.selenium.By;
import org.openqa.selenium.chrome.ChromeDriver;
import org.openqa.selenium.chrome.ChromeDriverService;
import org.openqa.selenium.chrome.ChromeOptions;
import org.openqa.selenium.logging.LogEntry;
import org.openqa.selenium.logging.LogType;

/** A headless Chromium. Skips the test unless Chromium and ChromeDriver are on the path. */
final class Browser implements AutoCloseable {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  private final ChromeDriver driver;

  Browser(Path profile) {
    ChromeOptions options =
        new ChromeOptions()
            .setBinary(findExecutable("chromium"))
            .addArguments(
                "--headless",
                "--disable-gpu",
                "--disable-quic",
                "--disable-sync",
                "--disable-background-networking",
                "--disable-component-update",
                "--disable-dev-shm-usage",
                "--no-first-run",
                "--window-size=1280,1000",
                "--user-data-dir=" + profile);
    if (System.getProperty("user.name").equals("root")) {
      options.addArguments("--no-sandbox"); // Chromium does not start as root otherwise.
    }
    driver =
        new ChromeDriver(
            new ChromeDriverService.Builder()
                .usingDriverExecutable(findExecutable("chromedriver"))
                .build(),
            options);
  }

  private static File findExecutable(String program) {
    Optional<Path> found =
        Arrays.stream(
                Objects.requireNonNullElse(System.getenv("PATH"), "").split(File.pathSeparator))
            .map(folder -> Path.of(folder, program))
            .filter(Files::isExecutable)
            .findFirst();
    assumeThat(found).as(program + " on the path").isPresent();
    return found.orElseThrow().toFile();
  }

  void open(String pdUrl) {
    driver.get(pdUrl + "/dashboard");
    awaitText("#tabs", "Overview");
  }

  void click(String linkText) {
    // A link is replaced when the text around it changes.
    await()
        .atMost(TIMEOUT)
        .ignoreExceptions()
        .untilAsserted(() -> driver.findElement(By.linkText(linkText)).click());
  }

  /** The visible text of all elements that match a CSS selector. */
  String text(String selector) {
    return String.valueOf(
        driver.executeScript(
            "return [...document.querySelectorAll(arguments[0])].map(e => e.innerText).join('\\n')",
            selector));
  }

  void awaitText(String selector, String... expected) {
    awaitText(TIMEOUT, selector, expected);
  }

  void awaitText(Duration limit, String selector, String... expected) {
    awaitThat(limit, selector, text -> text.contains(expected));
  }

  void awaitMatch(String selector, String pattern) {
    awaitThat(TIMEOUT, selector, text -> text.containsPattern(pattern));
  }

  private void awaitThat(Duration limit, String selector, Consumer<AbstractStringAssert<?>> check) {
    await()
        .atMost(limit)
        .untilAsserted(() -> check.accept(assertThat(text(selector)).as(text("body"))));
  }

  /**
   * Returns uncaught exceptions and content security policy violations, but not failed requests.
   */
  List<String> scriptErrors() {
    return driver.manage().logs().get(LogType.BROWSER).getAll().stream()
        .map(LogEntry::getMessage)
        .filter(message -> !message.contains("Failed to load resource"))
        .toList();
  }

  @Override
  public void close() {
    driver.quit();
  }
}
