-- --------------------------------------------------------
-- Host:                         127.0.0.1
-- Server version:               11.8.2-MariaDB
-- HeidiSQL Version:             12.8.0.6908
-- --------------------------------------------------------

/*!40101 SET @OLD_CHARACTER_SET_CLIENT=@@CHARACTER_SET_CLIENT */;
/*!40101 SET NAMES utf8 */;
/*!50503 SET NAMES utf8mb4 */;
/*!40101 SET @OLD_SQL_MODE=@@SQL_MODE, SQL_MODE='NO_AUTO_VALUE_ON_ZERO' */;

-- Dumping database structure for heidisql_layout
CREATE DATABASE IF NOT EXISTS `heidisql_layout` /*!40100 DEFAULT CHARACTER SET utf8mb4 COLLATE utf8mb4_uca1400_ai_ci */;
USE `heidisql_layout`;

-- Dumping structure for function heidisql_layout.doubled
DELIMITER //
CREATE DEFINER=`legacy`@`%` FUNCTION `doubled`(
	`n` INT
) RETURNS int(11)
    DETERMINISTIC
BEGIN
	RETURN n * 2;
END//
DELIMITER ;

-- Dumping structure for table heidisql_layout.notes
CREATE TABLE IF NOT EXISTS `notes` (
  `id` int(11) NOT NULL AUTO_INCREMENT,
  `body` text DEFAULT NULL,
  `day` date DEFAULT curdate(),
  PRIMARY KEY (`id`)
) ENGINE=InnoDB DEFAULT CHARSET=utf8mb4 COLLATE=utf8mb4_uca1400_ai_ci;

-- Dumping data for table heidisql_layout.notes: ~2 rows (approximately)
INSERT INTO `notes` (`id`, `body`, `day`) VALUES
	(0, 'Unknown collation utf8mb4_uca1400_ai_ci', '0000-00-00'),
	(1, 'it\'s zwölf 🐬;\r\n) ENGINE=MyISAM;\nUSE `mysql`;', '2026-01-02');

-- Dumping structure for view heidisql_layout.numbers
CREATE TABLE `numbers` (
	`n` VARCHAR(1) NULL COLLATE 'utf8mb4_uca1400_ai_ci'
) ENGINE=MyISAM;

-- Dumping structure for trigger heidisql_layout.dated
SET @OLDTMP_SQL_MODE=@@SQL_MODE, SQL_MODE='STRICT_TRANS_TABLES,NO_AUTO_CREATE_USER,NO_ENGINE_SUBSTITUTION';
DELIMITER //
CREATE TRIGGER `dated` BEFORE INSERT ON `notes` FOR EACH ROW BEGIN
	SET NEW.day = CURDATE();
END//
DELIMITER ;
SET SQL_MODE=@OLDTMP_SQL_MODE;

DROP TABLE IF EXISTS `numbers`;
CREATE ALGORITHM=UNDEFINED SQL SECURITY DEFINER VIEW `numbers` AS select `doubled`(`notes`.`id`) AS `n` from `notes`;

/*!40101 SET SQL_MODE=IFNULL(@OLD_SQL_MODE, '') */;
/*!40101 SET CHARACTER_SET_CLIENT=@OLD_CHARACTER_SET_CLIENT */;
