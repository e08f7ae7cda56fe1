<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.rutile</groupId>
    <artifactId>rutile-parent</artifactId>
    <version>0.7.0-SNAPSHOT</version>
    <relativePath>../../pom.xml</relativePath>
  </parent>

  <artifactId>rutile-dashboard</artifactId>
  <name>Rutile: the page that shows a cluster to people</name>

  <dependencies>
    <dependency>
      <groupId>io.rutile</groupId>
      <artifactId>rutile-base</artifactId>
    </dependency>
    <dependency>
      <groupId>io.rutile</groupId>
      <artifactId>rutile-profiler</artifactId>
    </dependency>
    <dependency>
      <groupId>io.rutile</groupId>
      <artifactId>rutile-rpc</artifactId>
    </dependency>
    <dependency>
      <groupId>org.webjars.npm</groupId>
      <artifactId>uplot</artifactId>
      <scope>runtime</scope>
    </dependency>
    <dependency>
      <groupId>tools.jackson.core</groupId>
      <artifactId>jackson-databind</artifactId>
    </dependency>
  </dependencies>
</project>
