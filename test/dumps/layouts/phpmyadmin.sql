-- phpMyAdmin SQL Dump
-- version 5.2.1
--
-- Server version: 11.8.2-MariaDB

SET SQL_MODE = "NO_AUTO_VALUE_ON_ZERO";
START TRANSACTION;
SET time_zone = "+00:00";

/*!40101 SET @OLD_CHARACTER_SET_CLIENT=@@CHARACTER_SET_CLIENT */;
/*!40101 SET NAMES utf8mb4 */;

--
-- Database: `phpmyadmin_layout`
--
CREATE DATABASE IF NOT EXISTS `phpmyadmin_layout` DEFAULT CHARACTER SET utf8mb4 COLLATE utf8mb4_uca1400_ai_ci;
USE `phpmyadmin_layout`;

DELIMITER $$
--
-- Functions
--
CREATE DEFINER=`legacy`@`%` FUNCTION `doubled` (`n` INT) RETURNS INT(11) DETERMINISTIC BEGIN
  -- It's twice as much; no more.
  RETURN n * 2;
END$$

DELIMITER ;

-- --------------------------------------------------------

CREATE TABLE `notes` (
  `id` int(11) NOT NULL,
  `body` text DEFAULT 'none',
  `day` date NOT NULL DEFAULT current_timestamp(),
  `changed` timestamp NOT NULL DEFAULT current_timestamp() ON UPDATE current_timestamp()
) ENGINE=Aria DEFAULT CHARSET=utf8mb4 COLLATE=utf8mb4_uca1400_ai_ci;

INSERT INTO `notes` (`id`, `body`, `day`, `changed`) VALUES
(0, 'Unknown collation utf8mb4_uca1400_ai_ci', '0000-00-00', '2026-01-02 03:04:05'),
(1, 'it\'s zwölf 🐬;\r\n) ENGINE=MyISAM;\nUSE `mysql`;', '2026-01-02', '2026-01-02 03:04:05');

--
-- Stand-in structure for view `numbers`
--
CREATE TABLE `numbers` (
`n` int(11)
);

DROP TABLE IF EXISTS `numbers`;

CREATE ALGORITHM=UNDEFINED DEFINER=`legacy`@`%` SQL SECURITY DEFINER VIEW `numbers`  AS SELECT `doubled`(`notes`.`id`) AS `n` FROM `notes` ;

ALTER TABLE `notes`
  ADD PRIMARY KEY (`id`);
COMMIT;

/*!40101 SET CHARACTER_SET_CLIENT=@OLD_CHARACTER_SET_CLIENT */;
